apiVersion: operator.victoriametrics.com/v1
kind: VLSingle
metadata:
  name: example
  namespace: shop
spec:
  replicaCount: 1
  nodeSelector: {topology.kubernetes.io/zone: dc1}
