apiVersion: operator.victoriametrics.com/v1
kind: VLCluster
metadata:
  name: example
  namespace: shop
spec:
  vlinsert:
    nodeSelector: {topology.kubernetes.io/zone: dc1}
  vlselect:
    nodeSelector: {topology.kubernetes.io/zone: dc1}
  vlstorage:
    nodeSelector: {topology.kubernetes.io/zone: dc1}
