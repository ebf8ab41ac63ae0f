apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Pod
metadata: {name: web-0, namespace: shop, uid: web-0}
spec:
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "64"}}}]
status:
  phase: Pending
  conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "0/1 nodes are available: 1 Insufficient cpu."}]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: amd}
spec:
  nodeSelector: {kubernetes.io/arch: amd64}
