# The PrometheusAgent names another class now, but the template of its DaemonSet still has the old one.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: spot}
spec:
  nodeSelector: {pool: spot}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {pool: spot, disk: ssd}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: monitoring.coreos.com/v1alpha1
kind: PrometheusAgent
metadata: {name: metrics, namespace: shop, uid: metrics, annotations: {affinity.cozystack.io/class: disks}}
spec: {}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
  namespace: shop
  uid: agent
  ownerReferences: [{apiVersion: monitoring.coreos.com/v1alpha1, kind: PrometheusAgent, name: metrics, uid: metrics, controller: true}]
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata:
      labels: {app: agent}
      annotations: {affinity.cozystack.io/injected: '{"classes":["spot"],"sources":{"spot":"annotation"},"nodeSelector":{"pool":"spot"}}'}
    spec:
      nodeSelector: {pool: spot}
      containers: [{name: main, image: "app:1"}]
---
apiVersion: v1
kind: Pod
metadata:
  name: agent-1
  namespace: shop
  uid: agent-1
  labels: {app: agent, apps.cozystack.io/affinity-class: spot}
  annotations: {affinity.cozystack.io/injected: '{"classes":["spot"],"sources":{"spot":"annotation"},"node":"n1","nodeSelector":{"pool":"spot"}}'}
  ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: agent, uid: agent, controller: true}]
spec:
  nodeName: n1
  nodeSelector: {pool: spot}
  affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}}}
  containers: [{name: main, image: "app:1"}]
status: {phase: Running}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: disks}
spec:
  nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]
