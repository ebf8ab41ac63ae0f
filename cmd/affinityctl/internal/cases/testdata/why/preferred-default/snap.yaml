# The Pod db-1 only prefers the default, because its disk is on the spot node.
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: general
  annotations: {affinity.cozystack.io/is-default-class: "true"}
spec:
  nodeSelector: {pool: general}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop, uid: db}
spec:
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: main, image: db}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
status: {replicas: 2}
---
apiVersion: v1
kind: Node
metadata: {name: general, labels: {kubernetes.io/hostname: general, kubernetes.io/arch: amd64, pool: general}}
status: {allocatable: {cpu: "8", memory: 32Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-0}
spec:
  local: {path: /mnt/data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [general]}]}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-db-0, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {volumeName: disk-0}
status: {phase: Bound}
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
  containers: [{name: main, image: db}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-0}}]
status: {phase: Running}
---
apiVersion: v1
kind: Node
metadata: {name: spot, labels: {kubernetes.io/hostname: spot, kubernetes.io/arch: amd64, pool: spot}}
status: {allocatable: {cpu: "8", memory: 32Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-1}
spec:
  local: {path: /mnt/data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [spot]}]}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-db-1, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {volumeName: disk-1}
status: {phase: Bound}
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
  nodeName: spot
  containers: [{name: main, image: db}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-1}}]
status: {phase: Running}
---
# The snapshot lacks the node of this Pod.
apiVersion: v1
kind: Pod
metadata: {name: report, namespace: shop, uid: report}
spec:
  nodeName: new
  nodeSelector: {kubernetes.io/arch: amd64}
  containers: [{name: main, image: report}]
status: {phase: Running}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  uid: web
  annotations: {affinity.cozystack.io/class: ""}
spec:
  replicas: 0
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: web}]
