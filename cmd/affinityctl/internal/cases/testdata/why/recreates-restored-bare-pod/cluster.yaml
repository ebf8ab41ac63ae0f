---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: apps}, spec: {nodeSelector: {pool: new}}}
---
{apiVersion: v1, kind: Node, metadata: {name: new, labels: {pool: new}},
  status: {allocatable: {cpu: "8", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: other, labels: {pool: other}},
  status: {allocatable: {cpu: "8", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-0
  namespace: shop
  uid: db-0
  labels: {app: db, velero.io/restore-name: nightly}
  annotations: {affinity.cozystack.io/injected: '{"classes":[],"sources":{"apps":"annotation"}}'}
spec:
  nodeSelector: {pool: old}
  containers: [{name: c, image: app}]
  initContainers: [{name: restore-wait, image: velero}]
status:
  phase: Pending
  conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "0/2 nodes are available: 2 node(s) didn't match Pod's node affinity/selector."}]
