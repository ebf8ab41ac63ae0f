# The test has put the chart of the release in ./blog.
kubectl create namespace store
kubectl wait serviceaccount default -n store --for=create --timeout=2m
toleration='{key: dedicated, value: web, effect: NoSchedule}'
placed="nodeSelector: {pool: web}, tolerations: [$toleration]"

# pods NAME POD_SPEC
pods() {
	echo "selector: {matchLabels: {app: $1}}, template: {metadata: {labels: {app: $1}}, spec: {$2, containers: [{name: main, image: nginx}]}}"
}

kubectl apply -n store -f - <<END
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: zonal}, provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: data}, spec: {storageClassName: zonal, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /data},
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1]}]}]}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: front}, spec: {replicas: 2, $(pods front "$placed")}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: search}, spec: {$(pods search "nodeSelector: {pool: web, disk: ssd}, tolerations: [$toleration]")}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: worker}, spec: {$(pods worker "nodeSelector: {pool: web}, tolerations: [$toleration, {key: spot, operator: Exists}]")}}
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: cache}, spec: {$(pods cache "$placed")}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {serviceName: db,
  $(pods db "tolerations: [$toleration], affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [web]}]}]}}}"),
  volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: zonal, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: report}, spec: {schedule: "@yearly",
  jobTemplate: {spec: {template: {metadata: {labels: {app: report}}, spec: {$placed, restartPolicy: Never, containers: [{name: main, image: nginx}]}}}}}}
END
echo "{$placed}" | helm install blog ./blog -n store -f -
