---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: other}, spec: {nodeSelector: {pool: other}}}
---
{apiVersion: v1, kind: Node, metadata: {name: new, labels: {pool: new}},
  status: {allocatable: {cpu: "8", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: other, labels: {pool: other}},
  status: {allocatable: {cpu: "8", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop, uid: db, generation: 1, annotations: {affinity.cozystack.io/class: apps}},
  spec: {replicas: 1, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: app}]}}},
  status: {observedGeneration: 1, replicas: 1, currentRevision: db-1, updateRevision: db-1}}
---
apiVersion: v1
kind: Pod
metadata:
  name: db-0
  namespace: shop
  uid: db-0
  labels: {app: db, controller-revision-hash: db-1, velero.io/restore-name: nightly}
  annotations: {affinity.cozystack.io/injected: '{"classes":["apps"],"sources":{"apps":"annotation"}}'}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]
spec:
  schedulingGates: [{name: affinity.cozystack.io/restore}]
  containers: [{name: c, image: app}]
  initContainers: [{name: restore-wait, image: velero}]
status:
  phase: Pending
  conditions: [{type: PodScheduled, status: "False", reason: SchedulingGated}]
