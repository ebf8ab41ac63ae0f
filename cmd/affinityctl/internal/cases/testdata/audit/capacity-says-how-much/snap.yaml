apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: small}
spec: {nodeSelector: {pool: small}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
---
apiVersion: v1
kind: Node
metadata: {name: small-1, labels: {pool: small}}
status: {allocatable: {cpu: "3", memory: 16Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: large-1, labels: {pool: large}}
status: {allocatable: {cpu: "64", memory: 64Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: other, namespace: shop}
spec: {nodeName: large-1, containers: [{name: main, image: app}]}
status: {phase: Running}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: web, annotations: {affinity.cozystack.io/class: small}}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: app, resources: {requests: {cpu: "2", memory: 1Gi}}}]}
