# db moves into the cluster's default class. cache has no class, because it selects another node, and must run next to db.
# cache has a Pod of an older template, so it restarts too, and may do so before db has left.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: a
  annotations: {affinity.cozystack.io/is-default-class: "true"}
spec:
  nodeSelector: {pool: a}
---
apiVersion: v1
kind: Node
metadata: {name: general, labels: {kubernetes.io/hostname: general, pool: general}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {kubernetes.io/hostname: a1, pool: a}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop, uid: db}
spec:
  replicas: 1
  selector: {matchLabels: {app: db}}
  template:
    metadata:
      labels: {app: db}
    spec:
      containers: [{name: main, image: "app:1"}]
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
  nodeName: general
  containers: [{name: main, image: "app:1"}]
status: {phase: Running}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cache, namespace: shop, uid: cache}
spec:
  replicas: 1
  selector: {matchLabels: {app: cache}}
  template:
    metadata:
      labels: {app: cache}
    spec:
      containers: [{name: main, image: "app:1"}]
      nodeSelector: {kubernetes.io/hostname: general}
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}
status: {replicas: 1, currentRevision: cache-1, updateRevision: cache-2}
---
apiVersion: v1
kind: Pod
metadata:
  name: cache-0
  namespace: shop
  uid: cache-0
  labels: {app: cache, controller-revision-hash: cache-1}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: cache, uid: cache, controller: true}]
spec:
  nodeName: general
  containers: [{name: main, image: "app:1"}]
  nodeSelector: {kubernetes.io/hostname: general}
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}
status: {phase: Running}
