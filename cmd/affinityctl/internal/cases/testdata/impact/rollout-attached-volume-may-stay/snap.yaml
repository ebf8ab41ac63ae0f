apiVersion: v1
kind: Namespace
metadata: {name: shop, uid: namespace-shop}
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
  labels: {kubernetes.io/hostname: g1, kubernetes.io/os: linux, topology.kubernetes.io/zone: z1, example.org/pool: a}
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
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: disk.example.com, uid: csidriver-disk.example.com}
spec: {attachRequired: true}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disk, uid: storageclass-disk}
provisioner: disk.example.com
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: g1, uid: csinode-g1}
spec:
  drivers:
  - {name: disk.example.com, nodeID: g1}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: a1, uid: csinode-a1}
spec:
  drivers:
  - {name: disk.example.com, nodeID: a1}
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttachment
metadata: {name: va, uid: volumeattachment-va}
spec:
  attacher: disk.example.com
  nodeName: g1
  source: {persistentVolumeName: disk}
status: {attached: true}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk, uid: persistentvolume-disk}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  storageClassName: disk
  claimRef: {namespace: shop, name: data}
  csi: {driver: disk.example.com, volumeHandle: d1}
  nodeAffinity:
    required:
      nodeSelectorTerms:
      - matchExpressions:
        - key: topology.kubernetes.io/zone
          operator: In
          values: [z1]
status: {phase: Bound}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
  namespace: shop
  uid: persistentvolumeclaim-data
  annotations: {pv.kubernetes.io/bind-completed: 'yes'}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: disk
  volumeName: disk
  resources:
    requests: {storage: 1Gi}
status: {phase: Bound}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: wiki
  namespace: shop
  uid: deployment-wiki
  annotations: {deployment.kubernetes.io/revision: '1'}
spec:
  replicas: 1
  selector:
    matchLabels: {app: wiki}
  template:
    metadata:
      labels: {app: wiki}
    spec:
      containers:
      - name: main
        image: example.com/app:1
        resources:
          requests: {cpu: 100m}
        volumeMounts:
        - {name: data, mountPath: /data}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: data}
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: wiki-h1
  namespace: shop
  uid: replicaset-wiki-h1
  annotations: {deployment.kubernetes.io/revision: '1'}
  ownerReferences:
  - {apiVersion: apps/v1, kind: Deployment, name: wiki, uid: deployment-wiki, controller: true}
spec:
  replicas: 1
  selector:
    matchLabels: {app: wiki, pod-template-hash: h1}
  template:
    metadata:
      labels: {app: wiki, pod-template-hash: h1}
    spec:
      containers:
      - name: main
        image: example.com/app:1
        resources:
          requests: {cpu: 100m}
        volumeMounts:
        - {name: data, mountPath: /data}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: data}
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: wiki-h1-0
  namespace: shop
  uid: pod-wiki-h1-0
  labels: {app: wiki, pod-template-hash: h1}
  ownerReferences:
  - {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-h1, uid: replicaset-wiki-h1, controller: true}
spec:
  containers:
  - name: main
    image: example.com/app:1
    resources:
      requests: {cpu: 100m}
    volumeMounts:
    - {name: data, mountPath: /data}
  volumes:
  - name: data
    persistentVolumeClaim: {claimName: data}
  nodeName: g1
status:
  phase: Running
  conditions:
  - {type: Ready, status: 'True'}
---
# The class takes this node away, so the workload moves.
apiVersion: v1
kind: Node
metadata: {name: b1, labels: {kubernetes.io/hostname: b1, example.org/pool: b}}
status: {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}}
