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
apiVersion: example.com/v1
kind: Site
metadata:
  name: top
  namespace: shop
  uid: top
spec: {}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: work
  namespace: shop
  uid: work
  annotations: {affinity.cozystack.io/class: dc2}
  ownerReferences: [{apiVersion: example.com/v1, kind: Site, name: top, uid: top, controller: true}]
spec:
  selector: {matchLabels: {app: work}}
  template: {metadata: {labels: {app: work}}, spec: {containers: [{name: app, image: app}]}}
status: {replicas: 1}
