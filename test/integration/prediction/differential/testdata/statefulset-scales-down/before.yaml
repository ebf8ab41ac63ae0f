# Each Pod needs its own node, and class b has only one. The change also removes the second replica.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a}}
---
apiVersion: v1
kind: Node
metadata: {name: a2, labels: {example.com/pool: a}}
---
apiVersion: v1
kind: Node
metadata: {name: b1, labels: {example.com/pool: b}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: b}
spec: {nodeSelector: {example.com/pool: b}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  namespace: shop
  annotations: {affinity.cozystack.io/class: a}
spec:
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: main, image: example.com/app:1, ports: [{containerPort: 80, hostPort: 80}]}]
