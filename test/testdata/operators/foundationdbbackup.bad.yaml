# denied: spec.podTemplateSpec
apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBBackup
metadata:
  name: example
  namespace: shop
spec:
  clusterName: example
