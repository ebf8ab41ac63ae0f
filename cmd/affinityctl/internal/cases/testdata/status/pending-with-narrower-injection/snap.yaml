# db-0 got class dc1 and cannot reach its volume. db now names a class that has both zones.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: dc1}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {zone: dc1}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: both}
spec:
  nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [dc1, dc2]}]}]
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: dc1}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: dc2}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-db-0, namespace: shop}
spec: {volumeName: disk}
status: {phase: Bound}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [dc2]}]}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  namespace: shop
  uid: db
  annotations: {affinity.cozystack.io/class: both}
spec:
  replicas: 1
  selector: {matchLabels: {app: db}}
  volumeClaimTemplates: [{metadata: {name: data}}]
  template:
    metadata:
      labels: {app: db}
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
  annotations: {affinity.cozystack.io/injected: '{"classes":["dc1"],"nodeSelector":{"zone":"dc1"}}'}
spec:
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
  nodeSelector: {zone: dc1}
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-0}}]
status:
  phase: Pending
  conditions:
  - {type: PodScheduled, status: "False", reason: Unschedulable, message: "0/2 nodes are available: 1 node(s) didn't match Pod's node affinity/selector."}
