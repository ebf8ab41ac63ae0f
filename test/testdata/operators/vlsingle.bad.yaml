# denied: spec.nodeSelector
apiVersion: operator.victoriametrics.com/v1
kind: VLSingle
metadata:
  name: example
  namespace: shop
spec:
  replicaCount: 1
