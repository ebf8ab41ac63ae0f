apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"}
---
apiVersion: v1
kind: Node
metadata: {name: a, labels: {kubernetes.io/hostname: a, pool: blue}}
spec: {taints: [{key: pool, value: blue, effect: NoSchedule}]}
status: {allocatable: {cpu: "4", memory: 16Gi, pods: "50"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: b, labels: {kubernetes.io/hostname: b, pool: green}}
status: {allocatable: {cpu: "4", memory: 16Gi, pods: "50"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: blue
spec:
  nodeSelector: {pool: blue}
  tolerations: [{key: pool, value: blue, effect: NoSchedule}]
  exclusive: {taints: [{key: pool, value: blue, effect: NoSchedule}], namespaces: [lab-*]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: green
  annotations: {affinity.cozystack.io/is-default-class: "true"}
spec:
  nodeSelector: {pool: green}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: no-nodes
spec:
  nodeSelector: {pool: blue, disk: ssd}
  tolerations: [{key: pool, value: blue, effect: NoSchedule}]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: one-node
spec:
  nodeSelector: {kubernetes.io/hostname: a}
  tolerations: [{key: pool, value: blue, effect: NoSchedule}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  namespace: shop
  uid: db
spec:
  replicas: 1
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-0
  namespace: shop
  uid: db-0
  labels: {app: db}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]
spec:
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
  nodeName: b
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
