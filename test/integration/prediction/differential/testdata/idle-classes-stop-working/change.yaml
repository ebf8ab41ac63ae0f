apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: idle}
spec: {nodeSelector: {example.com/pool: idle}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: reserved}
spec:
  nodeSelector: {example.com/pool: reserved}
  tolerations: [{key: example.com/reserved, operator: Exists}]
  exclusive: {taints: [{key: example.com/reserved, effect: NoSchedule}]}
---
apiVersion: v1
kind: Namespace
metadata:
  name: builds
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: empty}
