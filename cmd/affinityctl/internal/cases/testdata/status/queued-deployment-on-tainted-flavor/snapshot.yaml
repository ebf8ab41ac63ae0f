apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: eu}
spec:
  nodeSelector: {region: eu}
---
apiVersion: v1
kind: Node
metadata:
  labels: {region: eu, pool: gpu}
  name: n1
spec:
  taints: [{key: gpu, effect: NoSchedule}]
status:
  allocatable: {cpu: '4', memory: 16Gi, pods: '58'}
  conditions:
  - {status: 'True', type: Ready}
---
apiVersion: v1
kind: Namespace
metadata:
  annotations: {affinity.cozystack.io/default-class: eu}
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  name: shop
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations: {deployment.kubernetes.io/revision: '1'}
  name: serve
  namespace: shop
  uid: serve
spec:
  replicas: 1
  selector: {matchLabels: {app: serve}}
  template:
    metadata:
      labels: {app: serve, kueue.x-k8s.io/queue-name: gpu}
    spec:
      containers: [{name: main, image: app}]
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  annotations: {deployment.kubernetes.io/revision: '1'}
  name: serve-1
  namespace: shop
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: serve, uid: serve, controller: true}]
  uid: serve-1
spec:
  replicas: 1
  selector: {matchLabels: {app: serve}}
  template:
    metadata:
      labels: {app: serve, kueue.x-k8s.io/queue-name: gpu}
    spec:
      containers: [{name: main, image: app}]
status: {replicas: 1}
---
# Kueue added the pool and the toleration in the update that removed its gate.
apiVersion: v1
kind: Pod
metadata:
  generation: 2
  labels: {app: serve, kueue.x-k8s.io/queue-name: gpu}
  name: serve-1-a
  namespace: shop
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: serve-1, uid: serve-1, controller: true}]
  uid: serve-1-a
spec:
  containers: [{name: main, image: app}]
  nodeName: n1
  nodeSelector: {pool: gpu}
  tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
status: {phase: Running}
