# web needs db in zone z0, which db prefers. After the change, db no longer fits there beside the neighbour, and runs in
# zone z1. The new Pod of web then fails for its affinity, and more room would not start it.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a, kubernetes.io/hostname: a1, topology.kubernetes.io/zone: z0}}
status: {allocatable: {cpu: "4"}}
---
apiVersion: v1
kind: Node
metadata: {name: a2, labels: {example.com/pool: a, kubernetes.io/hostname: a2, topology.kubernetes.io/zone: z1}}
status: {allocatable: {cpu: "4"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: v1
kind: Pod
metadata: {name: neighbour, namespace: default}
spec:
  nodeName: a1
  containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "2"}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: db}}
  strategy: {type: Recreate}
  template:
    metadata: {labels: {app: db}}
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, preference: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [z0]}]}}
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "1"}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: z0}
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}
      containers: [{name: main, image: example.com/app:1}]
