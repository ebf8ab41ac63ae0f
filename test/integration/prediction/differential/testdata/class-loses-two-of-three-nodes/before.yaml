# After seed 832172. The StatefulSet runs on the only node that the class keeps. When it restarts, a waiting Pod of web
# can take the CPUs that it frees. web stops in either order, because the node has room for only one of its Pods.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a, kubernetes.io/hostname: a1}}
status: {allocatable: {cpu: "4"}}
---
apiVersion: v1
kind: Node
metadata: {name: a2, labels: {example.com/pool: a, kubernetes.io/hostname: a2}}
status: {allocatable: {cpu: "3"}}
---
apiVersion: v1
kind: Node
metadata: {name: a3, labels: {example.com/pool: a, kubernetes.io/hostname: a3}}
status: {allocatable: {cpu: "3"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a, annotations: {affinity.cozystack.io/is-default-class: "true"}}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "4"}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, annotations: {affinity.cozystack.io/class: a}}
spec:
  replicas: 2
  strategy: {type: Recreate}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [a2, a3]}]}}]
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "3"}}}]
