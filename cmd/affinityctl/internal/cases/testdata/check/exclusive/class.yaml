apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {gpu: "true"}
  tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
  exclusive:
    taints: [{key: gpu, effect: NoSchedule}]
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/inject: "false"}
