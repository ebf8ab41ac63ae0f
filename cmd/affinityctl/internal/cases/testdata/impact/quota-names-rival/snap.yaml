# The quota has room for one more Pod.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {zone: dc1}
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
kind: ResourceQuota
metadata: {name: own, namespace: shop}
spec: {hard: {pods: "3"}}
status: {hard: {pods: "3"}, used: {pods: "2"}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  namespace: shop
  uid: api
spec:
  replicas: 1
  selector: {matchLabels: {app: api}}
  template:
    metadata:
      labels: {app: api}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: api-1
  namespace: shop
  uid: api-1
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: api, uid: api, controller: true}]
spec:
  replicas: 1
  selector: {matchLabels: {app: api}}
  template:
    metadata:
      labels: {app: api}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: api-1-a
  namespace: shop
  uid: api-1-a
  labels: {app: api}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: api-1, uid: api-1, controller: true}]
spec:
  nodeName: n1
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {phase: Running}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  uid: web
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-1
  namespace: shop
  uid: web-1
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1-a
  namespace: shop
  uid: web-1-a
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: web-1, controller: true}]
spec:
  nodeName: n1
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
status: {phase: Running}
