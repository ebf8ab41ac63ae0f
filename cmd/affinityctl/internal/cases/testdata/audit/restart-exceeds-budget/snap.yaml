apiVersion: v1
kind: Namespace
metadata:
  name: shop
  uid: namespace-shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'true'}
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a, uid: affinityclass-a}
spec:
  nodeSelector: {example.org/pool: a}
---
apiVersion: v1
kind: Node
metadata:
  name: g1
  uid: node-g1
  labels: {kubernetes.io/hostname: g1, kubernetes.io/os: linux, topology.kubernetes.io/zone: z1, example.org/pool: general}
status:
  allocatable: {cpu: '4', memory: 16Gi, pods: '110'}
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: v1
kind: Node
metadata:
  name: a1
  uid: node-a1
  labels: {kubernetes.io/hostname: a1, kubernetes.io/os: linux, topology.kubernetes.io/zone: z1, example.org/pool: a}
status:
  allocatable: {cpu: '4', memory: 16Gi, pods: '110'}
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop, uid: statefulset-db}
spec:
  replicas: 3
  serviceName: db
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: 0}
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      containers:
      - name: main
        image: example.com/app:1
        resources:
          requests: {cpu: 100m}
status: {replicas: 3, currentRevision: db-1, updateRevision: db-1}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-0
  namespace: shop
  uid: pod-db-0
  labels: {app: db, controller-revision-hash: db-1, statefulset.kubernetes.io/pod-name: db-0}
  ownerReferences:
  - {apiVersion: apps/v1, kind: StatefulSet, name: db, uid: statefulset-db, controller: true}
spec:
  containers:
  - name: main
    image: example.com/app:1
    resources:
      requests: {cpu: 100m}
  nodeName: g1
status:
  phase: Running
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-1
  namespace: shop
  uid: pod-db-1
  labels: {app: db, controller-revision-hash: db-1, statefulset.kubernetes.io/pod-name: db-1}
  ownerReferences:
  - {apiVersion: apps/v1, kind: StatefulSet, name: db, uid: statefulset-db, controller: true}
spec:
  containers:
  - name: main
    image: example.com/app:1
    resources:
      requests: {cpu: 100m}
  nodeName: g1
status:
  phase: Running
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-2
  namespace: shop
  uid: pod-db-2
  labels: {app: db, controller-revision-hash: db-1, statefulset.kubernetes.io/pod-name: db-2}
  ownerReferences:
  - {apiVersion: apps/v1, kind: StatefulSet, name: db, uid: statefulset-db, controller: true}
spec:
  containers:
  - name: main
    image: example.com/app:1
    resources:
      requests: {cpu: 100m}
  nodeName: g1
status:
  phase: Running
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db, namespace: shop}
spec: {minAvailable: 3, selector: {matchLabels: {app: db}}}
status: {disruptionsAllowed: 0, currentHealthy: 3, desiredHealthy: 3}
