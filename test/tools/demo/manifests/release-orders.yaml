# A database whose custom resource supports affinity but not nodeSelector.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: orders
  namespace: shop
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: Postgres
    apps.cozystack.io/application.name: orders
spec:
  interval: 5m
  timeout: 2m
  chart:
    spec:
      chart: affine
      sourceRef:
        kind: HelmRepository
        name: examples
  values:
    affinityClass: dc12
