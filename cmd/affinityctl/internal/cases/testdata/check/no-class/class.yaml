apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc1}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
