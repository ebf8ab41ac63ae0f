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
  allocatable: {cpu: '4', memory: 16Gi, pods: '58'}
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
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: accel}
spec:
  nodeSelector: {pool: accel}
  tolerations:
  - {effect: NoSchedule, key: dedicated, value: x}
---
apiVersion: v1
kind: Node
metadata:
  labels: {kubernetes.io/hostname: x1, pool: accel}
  name: x1
  uid: node-x1
spec:
  taints:
  - {effect: NoSchedule, key: dedicated, value: x}
status:
  allocatable: {cpu: '4', memory: 16Gi, nvidia.com/gpu: '1', pods: '58'}
  conditions:
  - {status: 'True', type: Ready}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: model, namespace: shop, uid: deployment-model}
spec:
  replicas: 1
  selector:
    matchLabels: {app: model}
  template:
    metadata:
      labels: {app: model}
    spec:
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
      containers:
      - image: example.com/app:1
        name: main
        resources:
          limits: {nvidia.com/gpu: '1'}
          requests: {cpu: 100m, nvidia.com/gpu: '1'}
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: model-abc
  namespace: shop
  ownerReferences:
  - {apiVersion: apps/v1, controller: true, kind: Deployment, name: model, uid: deployment-model}
  uid: replicaset-model-abc
spec:
  replicas: 1
  selector:
    matchLabels: {app: model, pod-template-hash: abc}
  template:
    metadata:
      labels: {app: model, pod-template-hash: abc}
    spec:
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
      containers:
      - image: example.com/app:1
        name: main
        resources:
          limits: {nvidia.com/gpu: '1'}
          requests: {cpu: 100m, nvidia.com/gpu: '1'}
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  annotations: {affinity.cozystack.io/injected: '{"classes": ["apps"], "sources": {"apps": "default"}, "nodeSelector": {"pool": "apps"}}'}
  labels: {app: model, pod-template-hash: abc}
  name: model-abc-0
  namespace: shop
  ownerReferences:
  - {apiVersion: apps/v1, controller: true, kind: ReplicaSet, name: model-abc, uid: replicaset-model-abc}
  uid: pod-model-abc-0
spec:
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
  - image: example.com/app:1
    name: main
    resources:
      limits: {nvidia.com/gpu: '1'}
      requests: {cpu: 100m, nvidia.com/gpu: '1'}
  nodeSelector: {pool: apps}
status:
  conditions:
  - {message: no nodes are available, reason: Unschedulable, status: 'False', type: PodScheduled}
  phase: Pending
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: 'yes'}}
spec: {volumeName: disk, accessModes: [ReadWriteOnce]}
status: {phase: Bound}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  accessModes: [ReadWriteOnce]
  claimRef: {name: data, namespace: shop}
  local: {path: /data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [a1]}]}]}}
