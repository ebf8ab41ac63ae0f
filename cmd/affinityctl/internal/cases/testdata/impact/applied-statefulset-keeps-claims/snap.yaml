apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: apps}
spec:
  nodeSelector: {pool: apps}
---
apiVersion: v1
kind: Node
metadata:
  labels: {kubernetes.io/hostname: a1, pool: apps}
  name: a1
  uid: node-a1
spec:
  taints: []
status:
  allocatable: {cpu: '4', memory: 16Gi, pods: '58'}
  conditions:
  - {status: 'True', type: Ready}
---
apiVersion: v1
kind: Node
metadata:
  labels: {kubernetes.io/hostname: a2, pool: apps}
  name: a2
  uid: node-a2
spec:
  taints: []
status:
  allocatable: {cpu: '16', memory: 16Gi, pods: '58'}
  conditions:
  - {status: 'True', type: Ready}
---
apiVersion: v1
kind: Namespace
metadata:
  annotations: {affinity.cozystack.io/default-class: apps}
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'true'}
  name: shop
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop, uid: db}
spec:
  replicas: 1
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: main, image: 'example.com/app:1', resources: {requests: {cpu: '1'}}}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce]}}]
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-0
  namespace: shop
  uid: db-0
  labels: {app: db}
  annotations: {affinity.cozystack.io/injected: '{"classes": ["apps"], "sources": {"apps": "default"}, "nodeSelector": {"pool": "apps"}}'}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]
spec:
  nodeName: a1
  nodeSelector: {pool: apps}
  containers: [{name: main, image: 'example.com/app:1', resources: {requests: {cpu: '1'}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-0}}]
status: {phase: Running}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-db-0, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: 'yes'}}
spec: {volumeName: disk, accessModes: [ReadWriteOnce]}
status: {phase: Bound}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  accessModes: [ReadWriteOnce]
  claimRef: {name: data-db-0, namespace: shop}
  local: {path: /data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [a1]}]}]}}
