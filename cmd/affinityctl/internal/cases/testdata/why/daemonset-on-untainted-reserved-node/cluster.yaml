apiVersion: v1
kind: Namespace
metadata: {name: infra, labels: {affinity.cozystack.io/enforce: warn}}
---
apiVersion: v1
kind: Node
metadata: {name: untainted, labels: {pool: gpu}}
status: {allocatable: {cpu: 4, memory: 8Gi, pods: 10}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {pool: gpu}
  tolerations: [{key: gpu, effect: NoSchedule}]
  exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: [ml]}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: probe, namespace: infra, uid: probe}
spec:
  selector: {matchLabels: {app: probe}}
  template:
    metadata: {labels: {app: probe}}
    spec:
      containers: [{name: main, image: app}]
---
apiVersion: v1
kind: Pod
metadata:
  name: probe-1
  namespace: infra
  uid: probe-1
  labels: {app: probe}
  annotations: {affinity.cozystack.io/injected: '{"classes":[],"sources":{},"node":"untainted"}'}
  ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: probe, uid: probe, controller: true}]
spec:
  nodeName: untainted
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [untainted]}]}]
  containers: [{name: main, image: app}]
status: {phase: Running}
