# denied: spec.nodeSelector
apiVersion: operator.victoriametrics.com/v1beta1
kind: VMAgent
metadata:
  name: example
  namespace: shop
spec:
  replicaCount: 1
