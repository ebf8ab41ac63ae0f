# The CronJob has no Pod now. Its new class has the node fast-2, whose CSINode lacks the driver of the claim.
# The scheduler may choose that node, where the Pod would never start.
apiVersion: v1
kind: Node
metadata: {name: gen-1, labels: {kubernetes.io/hostname: gen-1, pool: general}}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Node
metadata: {name: fast-1, labels: {kubernetes.io/hostname: fast-1, pool: fast}}
spec: {taints: [{key: dedicated, value: fast, effect: NoSchedule}]}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Node
metadata: {name: fast-2, labels: {kubernetes.io/hostname: fast-2, pool: fast}}
spec: {taints: [{key: dedicated, value: fast, effect: NoSchedule}]}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: media}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: fast}
spec: {nodeSelector: {pool: fast}, tolerations: [{key: dedicated, value: fast, effect: NoSchedule}]}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: pv-archive}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ''
  capacity: {storage: 1Gi}
  claimRef: {namespace: media, name: archive}
  csi: {driver: block.example.com, volumeHandle: archive}
status: {phase: Bound}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: archive, namespace: media, annotations: {pv.kubernetes.io/bind-completed: 'yes'}}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ''
  volumeName: pv-archive
  resources: {requests: {storage: 1Gi}}
status: {phase: Bound}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: block.example.com}
spec: {attachRequired: true}
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttachment
metadata: {name: unrelated}
spec: {attacher: block.example.com, nodeName: gen-1, source: {persistentVolumeName: pv-unrelated}}
status: {attached: true}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: gen-1}
spec: {drivers: [{name: block.example.com, nodeID: gen-1}]}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: fast-1}
spec: {drivers: [{name: block.example.com, nodeID: fast-1}]}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: fast-2}
spec: {drivers: []}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup, namespace: media, uid: cronjob-backup}
spec:
  schedule: '0 2 * * *'
  jobTemplate:
    spec:
      template:
        metadata: {labels: {app: backup}}
        spec:
          containers: [{name: main, image: app, resources: {requests: {cpu: 100m}}}]
          restartPolicy: Never
          volumes: [{name: archive, persistentVolumeClaim: {claimName: archive}}]
---
apiVersion: v1
kind: Namespace
metadata: {name: kube-system}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: dns, namespace: kube-system, uid: statefulset-dns}
spec:
  replicas: 1
  selector: {matchLabels: {app: dns}}
  template:
    metadata: {labels: {app: dns}}
    spec: {containers: [{name: main, image: app, resources: {requests: {cpu: 100m}}}]}
status: {replicas: 1, readyReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: dns-0
  namespace: kube-system
  uid: pod-dns-0
  labels: {app: dns}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: dns, uid: statefulset-dns, controller: true}]
spec: {nodeName: gen-1, containers: [{name: main, image: app, resources: {requests: {cpu: 100m}}}]}
status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}
