# Only the node of the other class has the 64 CPUs that the Pod requests.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: arm}
spec:
  nodeSelector: {pool: arm64}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1, pool: amd64}}
status: {allocatable: {cpu: "96", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2, pool: arm64}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: web
  namespace: shop
  uid: web
  annotations: {affinity.cozystack.io/class: arm}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "64"}}}]
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-0
  namespace: shop
  uid: web-0
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: web, uid: web, controller: true}]
  annotations: {affinity.cozystack.io/injected: '{"classes":["arm"],"nodeSelector":{"pool":"arm64"}}'}
spec:
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "64"}}}]
  nodeSelector: {pool: arm64}
status:
  phase: Pending
  conditions:
    - type: PodScheduled
      status: "False"
      reason: Unschedulable
      message: "0/2 nodes are available: 1 node(s) didn't match Pod's node affinity/selector, 1 node(s) had untolerated taint(s)."
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: amd}
spec:
  nodeSelector: {pool: amd64}
