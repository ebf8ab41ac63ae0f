# An application that names no class and gets its tenant's default.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: site
  namespace: tenant-acme-lab
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: HTTPCache
    apps.cozystack.io/application.name: site
spec:
  interval: 5m
  timeout: 2m
  chart:
    spec:
      chart: web
      sourceRef:
        kind: HelmRepository
        name: examples
