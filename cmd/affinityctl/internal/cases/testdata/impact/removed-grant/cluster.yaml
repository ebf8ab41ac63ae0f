apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu, uid: gpu}
spec:
  nodeSelector: {pool: gpu}
  tolerations: [{key: gpu, operator: Exists}]
  exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: [kept, removed]}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {pool: gpu}}
spec: {taints: [{key: gpu, effect: NoSchedule}]}
status: {allocatable: {pods: "10"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: kept}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: train, namespace: kept, uid: kept}
spec:
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec:
      containers: [{name: main, image: train}]
      nodeSelector: {pool: gpu}
      tolerations: [{key: gpu, operator: Exists}]
---
apiVersion: v1
kind: Namespace
metadata: {name: removed}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: train, namespace: removed, uid: removed}
spec:
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec:
      containers: [{name: main, image: train}]
      nodeSelector: {pool: gpu}
      tolerations: [{key: gpu, operator: Exists}]
