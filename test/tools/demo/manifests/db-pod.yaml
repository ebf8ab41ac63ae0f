# A Pod of the release db, for a server-side dry run.
apiVersion: v1
kind: Pod
metadata:
  name: db-question
  namespace: shop
  labels:
    helm.toolkit.fluxcd.io/name: db
    helm.toolkit.fluxcd.io/namespace: shop
spec:
  nodeSelector:
    topology.kubernetes.io/zone: dc2
  containers:
    - name: main
      image: example.com/db:1
