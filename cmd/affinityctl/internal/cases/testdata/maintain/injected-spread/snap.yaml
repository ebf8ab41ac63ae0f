apiVersion: v1
kind: ResourceQuota
metadata: {name: q, namespace: other}
spec: {hard: {pods: "99"}}
status: {hard: {pods: "99"}, used: {pods: "0"}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: p, namespace: other}
spec: {maxUnavailable: 1, selector: {matchLabels: {x: "y"}}}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: spread}
spec: {nodeSelector: {os: linux}, topologySpread: [{topologyKey: zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: a, os: linux}}
spec: {}
status: {allocatable: {cpu: "4", memory: "16Gi", pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: b, os: linux}}
spec: {}
status: {allocatable: {cpu: "4", memory: "16Gi", pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n3, labels: {kubernetes.io/hostname: n3, zone: a, os: linux}}
spec: {}
status: {allocatable: {cpu: "1", memory: "16Gi", pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, annotations: {affinity.cozystack.io/class: spread}, uid: Deploymentweb}
spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}]}}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web-h1, namespace: shop, annotations: {affinity.cozystack.io/class: spread}, uid: ReplicaSetweb-h1, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: Deploymentweb, controller: true}]}
spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web, pod-template-hash: h1}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}]}}}
---
apiVersion: v1
kind: Pod
metadata: {name: web-h1-0, namespace: shop, labels: {app: web, pod-template-hash: h1, affinity.cozystack.io/workload: deployment-web}, uid: Podweb-h1-0, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-h1, uid: ReplicaSetweb-h1, controller: true}]}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}], nodeName: n1}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: web-h1-1, namespace: shop, labels: {app: web, pod-template-hash: h1, affinity.cozystack.io/workload: deployment-web}, uid: Podweb-h1-1, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-h1, uid: ReplicaSetweb-h1, controller: true}]}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}], nodeName: n2}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
