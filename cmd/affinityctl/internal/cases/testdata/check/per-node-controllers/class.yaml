apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc1}
  tolerations: [{key: dedicated, value: dc1, effect: NoSchedule}]
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny}
