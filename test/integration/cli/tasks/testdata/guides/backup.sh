# One workload of each kind in shop (warn mode) and bank (deny mode), and two nested Tenants.
kubectl apply -f - <<END
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: general, annotations: {affinity.cozystack.io/is-default-class: "true"}},
  spec: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [general]}]}]}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: fast}, spec: {nodeSelector: {pool: fast}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: cache}, spec: {nodeSelector: {pool: cache}}}
END
for name in shop bank tenant-root tenant-acme tenant-acme-lab; do kubectl create namespace $name; done
kubectl label namespace bank tenant-acme tenant-acme-lab affinity.cozystack.io/enforce=deny affinity.cozystack.io/inject=true
kubectl label namespace tenant-acme tenant-acme-lab affinity.cozystack.io/tenant=true
kubectl apply -f - <<END
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: acme, namespace: tenant-root},
  spec: {allowedAffinityClasses: [fast, general], defaultAffinityClass: fast}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: lab, namespace: tenant-acme}, spec: {allowedAffinityClasses: [fast]}}
END

fast='annotations: {affinity.cozystack.io/class: fast}'
containers='containers: [{name: main, image: app}]'
source='sourceRef: {kind: HelmRepository, name: charts}'
for name in shop bank; do
	kubectl wait --for=create -n $name serviceaccount/default
	kubectl apply -n $name -f - <<END
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: named, $fast},
  spec: {selector: {matchLabels: {app: named}}, template: {metadata: {labels: {app: named}}, spec: {$containers}}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: stateful, $fast},
  spec: {selector: {matchLabels: {app: stateful}}, template: {metadata: {labels: {app: stateful}}, spec: {$containers}},
    volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}
---
{apiVersion: batch/v1, kind: Job, metadata: {name: queued, labels: {kueue.x-k8s.io/queue-name: team}, $fast},
  spec: {suspend: true, template: {spec: {restartPolicy: Never, $containers}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: bare, labels: {app: bare}, $fast}, spec: {$containers}}
---
{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: operated, $fast}, spec: {instances: 1}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: released, $fast},
  spec: {interval: 1h, values: {replicas: 1}, chart: {spec: {chart: web, $source}}}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease,
  metadata: {name: delivered, annotations: {affinity.cozystack.io/class: cache, affinity.cozystack.io/delivery: scheduling}},
  spec: {interval: 1h, values: {replicas: 1}, chart: {spec: {chart: stateful, $source}}}}
END
done
for name in shop bank tenant-acme tenant-acme-lab; do kubectl create deployment plain -n $name --image=app; done
kubectl apply -n tenant-acme-lab -f - <<END
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: by-default},
  spec: {interval: 1h, values: {replicas: 1}, chart: {spec: {chart: web, $source}}}}
END

# A cluster-scoped object that is not part of the policy.
kubectl apply -f - <<END
---
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: archive}, provisioner: example.com/archive}
END
