# denied: spec.vminsert.nodeSelector, spec.vmstorage.nodeSelector
apiVersion: operator.victoriametrics.com/v1beta1
kind: VMCluster
metadata:
  name: example
  namespace: shop
spec:
  vminsert:
    replicaCount: 2
  vmselect:
    nodeSelector: {topology.kubernetes.io/zone: dc1}
  vmstorage:
    replicaCount: 2
