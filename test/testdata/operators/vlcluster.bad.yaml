# denied: spec.vlinsert.nodeSelector, spec.vlstorage.nodeSelector
apiVersion: operator.victoriametrics.com/v1
kind: VLCluster
metadata:
  name: example
  namespace: shop
spec:
  vlinsert:
    replicaCount: 2
  vlselect:
    nodeSelector: {topology.kubernetes.io/zone: dc1}
  vlstorage:
    replicaCount: 2
