# Another team uses 3 of the 4 CPUs of the class, so a workload with a higher priority preempts its Pod.
apiVersion: v1
kind: Node
metadata: {name: general, labels: {example.com/pool: general}}
---
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a}}
status: {allocatable: {cpu: "4"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: v1
kind: Namespace
metadata: {name: other}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop, annotations: {affinity.cozystack.io/default-class: a}}
---
apiVersion: v1
kind: Pod
metadata: {name: neighbour, namespace: other}
spec:
  nodeName: a1
  containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "3"}}}]
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: high}
value: 1000
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      priorityClassName: high
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "2"}}}]
