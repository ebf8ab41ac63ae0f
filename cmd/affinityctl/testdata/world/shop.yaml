apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {affinity.cozystack.io/enforce: warn}}
---
apiVersion: v1
kind: Namespace
metadata: {name: tenant-acme, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"}}
---
apiVersion: v1
kind: Namespace
metadata: {name: free}
---
apiVersion: apps.cozystack.io/v1alpha1
kind: Tenant
metadata: {name: acme, namespace: tenant-root}
spec: {allowedAffinityClasses: [dc1]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1, generation: 1}
spec: {nodeSelector: {topology.kubernetes.io/zone: dc1}}
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {topology.kubernetes.io/zone: dc1}}
status: {allocatable: {cpu: "4", pods: "10"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {topology.kubernetes.io/zone: dc2}}
status: {allocatable: {cpu: "4", pods: "10"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: web
  namespace: shop
  uid: hr-web
  labels:
    apps.cozystack.io/affinity-class: dc1
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: Web
    apps.cozystack.io/application.name: web
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: plain, namespace: shop, uid: hr-plain}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: d-web, labels: {helm.toolkit.fluxcd.io/name: web, helm.toolkit.fluxcd.io/namespace: shop}}
status: {replicas: 3, updatedReplicas: 3}
spec:
  replicas: 3
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: web}]
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-7c
  namespace: shop
  uid: rs-web
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: d-web, controller: true}]
---
apiVersion: v1
kind: Pod
metadata:
  name: web-7c-1
  generateName: web-7c-
  namespace: shop
  uid: p1
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c, uid: rs-web, controller: true}]
spec: {nodeName: node-a, containers: [{name: web, image: web}]}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-7c-2
  generateName: web-7c-
  namespace: shop
  uid: p2
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c, uid: rs-web, controller: true}]
spec: {nodeName: node-b, nodeSelector: {topology.kubernetes.io/zone: dc1}, containers: [{name: web, image: web}]}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-7c-3
  generateName: web-7c-
  namespace: shop
  uid: p3
  labels: {app: web, apps.cozystack.io/affinity-class: dc1, apps.cozystack.io/application.group: apps.cozystack.io, apps.cozystack.io/application.kind: Web, apps.cozystack.io/application.name: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c, uid: rs-web, controller: true}]
spec: {nodeSelector: {topology.kubernetes.io/zone: dc1}, containers: [{name: web, image: web, resources: {requests: {cpu: "9"}}}]}
status: {phase: Pending}
---
apiVersion: v1
kind: Pod
metadata: {name: web-test, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web}}
spec: {containers: [{name: web, image: web}]}
status: {phase: Succeeded}
---
apiVersion: v1
kind: Pod
metadata: {name: plain-0, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: plain}}
spec: {nodeName: node-b, containers: [{name: web, image: web}]}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  name: orphan
  namespace: shop
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: gone, uid: rs-gone, controller: true}]
spec: {nodeName: node-a, containers: [{name: web, image: web}]}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata: {name: stray, namespace: tenant-acme}
spec: {nodeName: node-b, nodeSelector: {topology.kubernetes.io/zone: dc2}, containers: [{name: c, image: c}]}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata: {name: alone, namespace: free, labels: {helm.toolkit.fluxcd.io/name: web, helm.toolkit.fluxcd.io/namespace: shop}}
spec: {nodeName: node-b, containers: [{name: c, image: c}]}
status: {phase: Running}
