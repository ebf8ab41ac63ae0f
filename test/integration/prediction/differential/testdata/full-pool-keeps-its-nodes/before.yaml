# Two teams fill the pool. The class then selects the same node by another label.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a, kubernetes.io/hostname: a1, example.com/rack: r1}}
spec: {taints: [{key: example.com/pool, effect: NoSchedule}]}
status: {allocatable: {cpu: "4"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a, annotations: {affinity.cozystack.io/is-default-class: "true"}}
spec: {nodeSelector: {example.com/pool: a}, tolerations: [{key: example.com/pool, operator: Exists, effect: NoSchedule}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Namespace
metadata: {name: media}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "1"}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: media}
spec:
  replicas: 2
  strategy: {type: Recreate}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "1"}}}]
