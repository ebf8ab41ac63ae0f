apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny}
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {pool: a}}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {pool: a}}
status: {allocatable: {cpu: "4", pods: "110"}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  uid: web
  annotations: {deployment.kubernetes.io/revision: "2"}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {nodeSelector: {pool: b}, containers: [{name: app, image: app}]}
status: {replicas: 3}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-1
  namespace: shop
  uid: web-1
  annotations: {deployment.kubernetes.io/revision: "1"}
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {nodeSelector: {pool: a}, containers: [{name: app, image: app}]}
status: {replicas: 3}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-2
  namespace: shop
  uid: web-2
  annotations: {deployment.kubernetes.io/revision: "2"}
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {nodeSelector: {pool: b}, containers: [{name: app, image: app}]}
status: {replicas: 0}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1-a
  namespace: shop
  uid: web-1-a
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: web-1, controller: true}]
spec: {nodeName: n1, nodeSelector: {pool: a}, containers: [{name: app, image: app}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1-b
  namespace: shop
  uid: web-1-b
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: web-1, controller: true}]
spec: {nodeName: n1, nodeSelector: {pool: a}, containers: [{name: app, image: app}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1-c
  namespace: shop
  uid: web-1-c
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: web-1, controller: true}]
spec: {nodeName: n1, nodeSelector: {pool: a}, containers: [{name: app, image: app}]}
