# The namespace may use the reserved GPU node. It has no injection, and the Pod names no class.
apiVersion: v1
kind: Namespace
metadata:
  name: vision
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: common
  annotations: {affinity.cozystack.io/is-default-class: "true"}
spec:
  nodeSelector: {acme.io/tier: common}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: accel}
spec:
  nodeSelector: {acme.io/accel: a100}
  tolerations: [{key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}]
  exclusive:
    taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
    namespaces: [vision, medtech]
---
apiVersion: v1
kind: Node
metadata: {name: cpu1, labels: {kubernetes.io/hostname: cpu1, acme.io/geo: europe, acme.io/tier: common}}
status: {allocatable: {cpu: "8", memory: 32Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: gpu1, labels: {kubernetes.io/hostname: gpu1, acme.io/geo: europe, acme.io/accel: a100}}
spec:
  taints: [{key: nvidia.com/gpu, value: present, effect: NoSchedule}]
status: {allocatable: {cpu: "8", memory: 32Gi, nvidia.com/gpu: "1", pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: train, namespace: vision, uid: train}
spec:
  replicas: 1
  selector: {matchLabels: {app: train}}
  template:
    metadata:
      labels: {app: train}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {nvidia.com/gpu: "1"}, limits: {nvidia.com/gpu: "1"}}}]
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-0
  namespace: vision
  uid: train-0
  labels: {app: train}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: train, uid: train, controller: true}]
spec:
  containers: [{name: main, image: "app:1", resources: {requests: {nvidia.com/gpu: "1"}, limits: {nvidia.com/gpu: "1"}}}]
status:
  phase: Pending
  conditions:
    - type: PodScheduled
      status: "False"
      reason: Unschedulable
      message: "0/2 nodes are available: 1 Insufficient nvidia.com/gpu, 1 node(s) had untolerated taint(s)."
