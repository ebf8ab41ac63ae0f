apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBBackup
metadata:
  name: example
  namespace: shop
spec:
  clusterName: example
  podTemplateSpec:
    spec:
      containers: [{name: foundationdb}]
      nodeSelector: {topology.kubernetes.io/zone: dc1}
