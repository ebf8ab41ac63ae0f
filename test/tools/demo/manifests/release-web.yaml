# An application: a HelmRelease with three labels that identify the application
# and an annotation that names its class.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: web
  namespace: shop
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: HTTPCache
    apps.cozystack.io/application.name: web
  annotations:
    affinity.cozystack.io/class: dc1
spec:
  interval: 5m
  timeout: 2m
  chart:
    spec:
      chart: web
      sourceRef:
        kind: HelmRepository
        name: examples
