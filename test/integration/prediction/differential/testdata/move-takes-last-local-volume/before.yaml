# From seed 326605. Each new Pod uses up a local volume. web moves into the pool b and takes the last one, which the
# StatefulSet with its own selector needs. The StatefulSet is in the namespace that restarts last.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a, kubernetes.io/hostname: a1}}
status: {allocatable: {cpu: "8"}}
---
apiVersion: v1
kind: Node
metadata: {name: b1, labels: {example.com/pool: b, kubernetes.io/hostname: b1}}
spec: {taints: [{key: example.com/pool, effect: NoSchedule}]}
status: {allocatable: {cpu: "8"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a, annotations: {affinity.cozystack.io/is-default-class: "true"}}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: b}
spec: {nodeSelector: {example.com/pool: b}, tolerations: [{key: example.com/pool, operator: Exists, effect: NoSchedule}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Namespace
metadata: {name: another-team}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: a-1}
spec:
  {storageClassName: local, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /data},
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: example.com/pool, operator: In, values: [a]}]}]}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: a-2}
spec:
  {storageClassName: local, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /data},
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: example.com/pool, operator: In, values: [a]}]}]}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: b-1}
spec:
  {storageClassName: local, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /data},
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: example.com/pool, operator: In, values: [b]}]}]}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: b-2}
spec:
  {storageClassName: local, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /data},
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: example.com/pool, operator: In, values: [b]}]}]}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, annotations: {affinity.cozystack.io/class: b}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      volumes:
        - name: data
          ephemeral: {volumeClaimTemplate: {spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "1"}}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: another-team}
spec:
  replicas: 1
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      nodeSelector: {example.com/pool: b}
      tolerations: [{key: example.com/pool, operator: Exists}]
      volumes:
        - name: data
          ephemeral: {volumeClaimTemplate: {spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "2"}}}]
