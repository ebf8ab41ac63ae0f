apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {pool: gpu}
  tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
  exclusive:
    taints: [{key: gpu, effect: NoSchedule}]
    namespaces: [ml]
---
apiVersion: v1
kind: Namespace
metadata:
  name: ml
  labels: {affinity.cozystack.io/enforce: warn}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: warn}
