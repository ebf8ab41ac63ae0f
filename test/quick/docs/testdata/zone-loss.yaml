# The Deployment web has a strict spread of its own, and two Pods in each of two zones.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"}
---
apiVersion: v1
kind: Node
metadata: {name: dc1-a, labels: {kubernetes.io/hostname: dc1-a, topology.kubernetes.io/zone: dc1}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: dc2-a, labels: {kubernetes.io/hostname: dc2-a, topology.kubernetes.io/zone: dc2}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: web}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: nginx}]
      topologySpreadConstraints:
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
status: {replicas: 4}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-7c
  namespace: shop
  uid: web-7c
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: nginx}]
      topologySpreadConstraints:
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
status: {replicas: 4}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-7c-1
  namespace: shop
  uid: web-7c-1
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c, uid: web-7c, controller: true}]
spec:
  nodeName: dc1-a
  containers: [{name: main, image: nginx}]
  topologySpreadConstraints:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-7c-2
  namespace: shop
  uid: web-7c-2
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c, uid: web-7c, controller: true}]
spec:
  nodeName: dc2-a
  containers: [{name: main, image: nginx}]
  topologySpreadConstraints:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-7c-3
  namespace: shop
  uid: web-7c-3
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c, uid: web-7c, controller: true}]
spec:
  nodeName: dc1-a
  containers: [{name: main, image: nginx}]
  topologySpreadConstraints:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-7c-4
  namespace: shop
  uid: web-7c-4
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c, uid: web-7c, controller: true}]
spec:
  nodeName: dc2-a
  containers: [{name: main, image: nginx}]
  topologySpreadConstraints:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
# No workload uses this class. It shows that the snapshot includes the classes.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc1}
