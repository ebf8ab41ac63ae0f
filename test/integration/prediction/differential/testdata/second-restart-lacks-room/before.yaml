# This case guards the test itself. Each namespace has enough for one restart of its Deployment web, but not for
# the second one that follows a printed command. That failure is no harm of the command.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {example.com/pool: a}}
---
# The idle Deployment starts after the first restart, and takes the Pod that web needs for its surge.
apiVersion: v1
kind: Namespace
metadata:
  name: quota
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: own, namespace: quota}
spec: {hard: {pods: "2"}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: quota}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: idle, namespace: quota}
spec:
  replicas: 0
  selector: {matchLabels: {app: idle}}
  template:
    metadata: {labels: {app: idle}}
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
# Each Pod of web uses up one of the two volumes, because a released volume is not available again.
apiVersion: v1
kind: Namespace
metadata:
  name: volumes
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: a1-0}
spec:
  storageClassName: local
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  local: {path: /data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: example.com/pool, operator: In, values: [a]}]}]}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: a1-1}
spec:
  storageClassName: local
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  local: {path: /data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: example.com/pool, operator: In, values: [a]}]}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: volumes}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: example.com/app:1}]
      volumes:
        - name: data
          ephemeral:
            volumeClaimTemplate:
              spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
