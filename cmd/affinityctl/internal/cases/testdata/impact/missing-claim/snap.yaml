# The snapshot has claims, but not the one that web mounts.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: dc1}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {zone: dc1}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: dc1}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: dc2}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: other, namespace: shop, uid: other}
spec: {nodeName: n1, nodeSelector: {zone: dc1}, containers: [{name: main, image: app}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-db-0, namespace: shop}
spec: {volumeName: disk}
status: {phase: Bound}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [dc2]}]}]}}
