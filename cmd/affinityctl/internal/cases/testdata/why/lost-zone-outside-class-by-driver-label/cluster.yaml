apiVersion: v1
kind: Namespace
metadata: {name: bank}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: db}
spec: {nodeSelector: {pool: db, topology.kubernetes.io/zone: a}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: general}
spec: {nodeSelector: {pool: general}}
---
apiVersion: v1
kind: Node
metadata: {name: db-a, labels: {kubernetes.io/hostname: db-a, pool: db, topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Node
metadata: {name: general-a, labels: {kubernetes.io/hostname: general-a, pool: general, topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Node
metadata: {name: general-b, labels: {kubernetes.io/hostname: general-b, pool: general, topology.kubernetes.io/zone: b, topology.block.example.com/zone: b}}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: pv-ledger}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  storageClassName: ''
  claimRef: {namespace: bank, name: ledger}
  csi: {driver: block.example.com, volumeHandle: ledger}
  nodeAffinity:
    required:
      nodeSelectorTerms: [{matchExpressions: [{key: topology.block.example.com/zone, operator: In, values: [b]}]}]
status: {phase: Bound}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: ledger, namespace: bank, annotations: {pv.kubernetes.io/bind-completed: 'yes'}}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ''
  volumeName: pv-ledger
  resources: {requests: {storage: 10Gi}}
status: {phase: Bound}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ledger, namespace: bank, uid: statefulset-ledger, annotations: {affinity.cozystack.io/class: db}}
spec:
  replicas: 1
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec:
      containers: [{name: main, image: app, resources: {requests: {cpu: 500m}}}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: ledger}}]
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: ledger-0
  namespace: bank
  uid: pod-ledger-0
  labels: {app: ledger}
  annotations: {affinity.cozystack.io/injected: '{"classes":["db"],"nodeSelector":{"pool":"db","topology.kubernetes.io/zone":"a"}}'}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: ledger, uid: statefulset-ledger, controller: true}]
spec:
  containers: [{name: main, image: app, resources: {requests: {cpu: 500m}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: ledger}}]
  nodeSelector: {pool: db, topology.kubernetes.io/zone: a}
status:
  phase: Pending
  conditions:
  - {type: PodScheduled, status: 'False', reason: Unschedulable, message: '0/3 nodes are available: 1 node(s) didn''t match PersistentVolume''s node affinity, 2 node(s) didn''t match Pod''s node affinity/selector.'}
