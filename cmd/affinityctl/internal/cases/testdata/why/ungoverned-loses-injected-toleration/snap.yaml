# The Pod of web got class gpu by injection while shop was governed.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {zone: gpu}
  tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
  exclusive: {taints: [{key: gpu, effect: NoSchedule}]}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: dc1}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: gpu}}
spec: {taints: [{key: gpu, effect: NoSchedule}]}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  uid: web
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-1
  namespace: shop
  uid: web-1
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1-a
  namespace: shop
  uid: web-1-a
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: web-1, controller: true}]
  annotations: {affinity.cozystack.io/injected: '{"classes":["gpu"],"nodeSelector":{"zone":"gpu"},"tolerations":[{"key":"gpu","operator":"Exists","effect":"NoSchedule"}]}'}
spec:
  nodeName: n2
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
  nodeSelector: {zone: gpu}
  tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
status: {phase: Running}
