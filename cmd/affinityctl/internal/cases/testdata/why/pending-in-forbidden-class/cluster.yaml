apiVersion: v1
kind: Namespace
metadata: {name: ml, labels: {affinity.cozystack.io/enforce: warn}}
---
apiVersion: v1
kind: Namespace
metadata: {name: research}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: general}
spec: {nodeSelector: {pool: general}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {pool: gpu}
  tolerations: [{key: nvidia.com/gpu, effect: NoSchedule, operator: Exists}]
  exclusive: {taints: [{key: nvidia.com/gpu, effect: NoSchedule}], namespaces: [research]}
---
apiVersion: v1
kind: Node
metadata: {name: general-1, labels: {kubernetes.io/hostname: general-1, pool: general}}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Node
metadata: {name: gpu-1, labels: {kubernetes.io/hostname: gpu-1, pool: gpu}}
spec: {taints: [{key: nvidia.com/gpu, effect: NoSchedule}]}
status:
  allocatable: {cpu: '8', memory: 32Gi, pods: '110', nvidia.com/gpu: '4'}
  conditions: [{type: Ready, status: 'True'}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: train, namespace: ml, uid: deployment-train, annotations: {affinity.cozystack.io/class: gpu}}
spec:
  replicas: 1
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec: {containers: [{name: main, image: app, resources: {requests: {cpu: 500m}, limits: {nvidia.com/gpu: '1'}}}]}
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: train-r1
  namespace: ml
  uid: replicaset-train
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: train, uid: deployment-train, controller: true}]
spec:
  replicas: 1
  selector: {matchLabels: {app: train, pod-template-hash: r1}}
  template:
    metadata: {labels: {app: train, pod-template-hash: r1}}
    spec: {containers: [{name: main, image: app, resources: {requests: {cpu: 500m}, limits: {nvidia.com/gpu: '1'}}}]}
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-r1-a
  namespace: ml
  uid: pod-train-r1-a
  labels: {app: train, pod-template-hash: r1}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: train-r1, uid: replicaset-train, controller: true}]
spec:
  containers: [{name: main, image: app, resources: {requests: {cpu: 500m}, limits: {nvidia.com/gpu: '1'}}}]
status:
  phase: Pending
  conditions:
  - {type: PodScheduled, status: 'False', reason: Unschedulable, message: '0/2 nodes are available: 1 Insufficient nvidia.com/gpu, 1 node(s) had untolerated taint(s).'}
