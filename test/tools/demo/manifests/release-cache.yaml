# An application that names its class in its values.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: cache
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: Redis
    apps.cozystack.io/application.name: cache
spec:
  interval: 5m
  timeout: 2m
  chart:
    spec:
      chart: stateful
      sourceRef:
        kind: HelmRepository
        name: examples
  values:
    affinityClass: dc2
