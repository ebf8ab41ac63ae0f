# A database whose class does not exist yet. It imitates a tool that predates the
# HelmRelease webhook and sets the class label and _scheduling itself.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: db
  namespace: shop
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: Postgres
    apps.cozystack.io/application.name: db
    apps.cozystack.io/affinity-class: dc2
spec:
  interval: 5m
  timeout: 2m
  chart:
    spec:
      chart: db
      sourceRef:
        kind: HelmRepository
        name: examples
  values:
    _scheduling:
      nodeSelector:
        topology.kubernetes.io/zone: dc2
