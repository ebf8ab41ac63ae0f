apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: db}
spec: {nodeSelector: {pool: db}, tolerations: [{key: dedicated, value: db, effect: NoSchedule}]}
---
apiVersion: v1
kind: Node
metadata:
  name: general-1
  creationTimestamp: '2025-03-01T08:00:00Z'
  labels: {kubernetes.io/hostname: general-1, pool: general}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Node
metadata: {name: db-1, creationTimestamp: '2025-03-01T08:00:00Z', labels: {kubernetes.io/hostname: db-1, pool: db}}
spec: {taints: [{key: dedicated, value: db, effect: NoSchedule}]}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: block.example.com}
spec: {attachRequired: true}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: general-1, creationTimestamp: '2025-03-01T08:00:00Z'}
spec: {drivers: []}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: db-1, creationTimestamp: '2025-03-01T08:00:00Z'}
spec: {drivers: []}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: pv-orders}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  storageClassName: ''
  claimRef: {namespace: shop, name: orders}
  csi: {driver: block.example.com, volumeHandle: orders}
status: {phase: Bound}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: orders, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: 'yes'}}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ''
  volumeName: pv-orders
  resources: {requests: {storage: 10Gi}}
status: {phase: Bound}
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttachment
metadata: {name: va-pv-orders}
spec: {attacher: block.example.com, nodeName: db-1, source: {persistentVolumeName: pv-orders}}
status: {attached: true}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: orders, namespace: shop, uid: statefulset-orders}
spec:
  replicas: 1
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      containers: [{name: main, image: app, resources: {requests: {cpu: 500m}}}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: orders}}]
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: orders-0
  namespace: shop
  uid: pod-orders-0
  creationTimestamp: '2025-03-01T08:00:00Z'
  labels: {app: orders}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: orders, uid: statefulset-orders, controller: true}]
spec:
  containers: [{name: main, image: app, resources: {requests: {cpu: 500m}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: orders}}]
  tolerations: [{key: dedicated, value: db, effect: NoSchedule}]
  nodeName: db-1
status:
  phase: Pending
  conditions:
  - {type: PodScheduled, status: 'True', lastTransitionTime: '2025-03-01T08:00:00Z'}
  - {type: PodReadyToStartContainers, status: 'False', lastTransitionTime: '2025-03-01T08:00:00Z'}
  - {type: Ready, status: 'False', reason: ContainersNotReady, lastTransitionTime: '2025-03-01T08:00:00Z'}
  containerStatuses: [{name: main, image: app, ready: false, state: {waiting: {reason: ContainerCreating}}}]
