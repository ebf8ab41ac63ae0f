# An application that names a class which its tenant may not use.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: far
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: Redis
    apps.cozystack.io/application.name: far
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
    affinityClass: dc3
