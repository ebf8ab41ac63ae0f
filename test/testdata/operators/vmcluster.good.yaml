apiVersion: operator.victoriametrics.com/v1beta1
kind: VMCluster
metadata:
  name: example
  namespace: shop
spec:
  vminsert:
    nodeSelector: {topology.kubernetes.io/zone: dc1}
  vmselect:
    nodeSelector: {topology.kubernetes.io/zone: dc1}
  vmstorage:
    nodeSelector: {topology.kubernetes.io/zone: dc1}
