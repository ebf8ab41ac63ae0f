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
  name: green
  annotations: {affinity.cozystack.io/is-default-class: "true"}
spec:
  nodeSelector: {pool: green}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: data}
spec:
  accessModes: [ReadWriteOnce]
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [a]}]}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {accessModes: [ReadWriteOnce], volumeName: data}
status: {phase: Bound}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  namespace: shop
  uid: db
spec:
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
status: {replicas: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-0
  namespace: shop
  uid: db-0
  labels: {app: db}
  annotations:
    affinity.cozystack.io/injected: '{"classes":[],"sources":{},"tolerations":[{"key":"pool","value":"blue","effect":"NoSchedule"}]}'
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]
spec:
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  tolerations: [{key: pool, value: blue, effect: NoSchedule}]
  nodeName: a
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-1
  namespace: shop
  uid: db-1
  labels: {app: db}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]
spec:
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
status:
  phase: Pending
  conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "0/2 nodes are available."}]
