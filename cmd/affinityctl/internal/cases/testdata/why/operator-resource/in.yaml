{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc2}, spec: {nodeSelector: {zone: dc2}}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/allowed-classes: dc2}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {zone: dc2}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata:
  name: top
  namespace: shop
  uid: top
  annotations: {affinity.cozystack.io/class: dc2}
spec: {}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: work
  namespace: shop
  uid: work
  ownerReferences: [{apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: top, uid: top, controller: true}]
spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: app}]}}}
status: {active: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: work-0
  namespace: shop
  uid: work-0
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: work, uid: work, controller: true}]
spec: {nodeName: n2, nodeSelector: {zone: dc2}, containers: [{name: app, image: app}]}
status: {phase: Running}
