# Only the second of two reserved pools is large enough for the Deployment.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: edge}
spec:
  nodeSelector: {pool: edge}
  tolerations: [{key: dedicated, operator: Exists}]
  exclusive: {taints: [{key: dedicated, effect: NoSchedule}]}
---
apiVersion: v1
kind: Node
metadata: {name: edge-1, labels: {pool: edge}}
spec: {taints: [{key: dedicated, effect: NoSchedule}]}
status: {allocatable: {cpu: "2", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: large}
spec:
  nodeSelector: {pool: large}
  tolerations: [{key: dedicated, operator: Exists}]
  exclusive: {taints: [{key: dedicated, effect: NoSchedule}]}
---
apiVersion: v1
kind: Node
metadata: {name: large-1, labels: {pool: large}}
spec: {taints: [{key: dedicated, effect: NoSchedule}]}
status: {allocatable: {cpu: "64", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: open-1, labels: {pool: open}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop, uid: web}
spec: {nodeName: open-1, containers: [{name: main, image: "app:1"}]}
status: {phase: Running}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: solver, namespace: shop, uid: solver}
spec:
  replicas: 1
  selector: {matchLabels: {app: solver}}
  template:
    metadata:
      labels: {app: solver}
    spec:
      tolerations: [{key: dedicated, operator: Exists}]
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "32"}}}]
