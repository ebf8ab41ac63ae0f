apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: dc1
spec:
  nodeSelector: {zone: dc1}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {}
  annotations: {affinity.cozystack.io/default-class: dc1}
