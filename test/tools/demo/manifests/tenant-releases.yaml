# This chart applies the class of its release with cozy-lib.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: site
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: HTTPCache
    apps.cozystack.io/application.name: site
spec:
  interval: 5m
  chart:
    spec:
      chart: web
      sourceRef: {kind: HelmRepository, name: examples}
  values:
    replicas: 1
---
# This chart leaves the class out of its Deployment.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: proxy
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: TCPBalancer
    apps.cozystack.io/application.name: proxy
spec:
  interval: 5m
  chart:
    spec:
      chart: forgetful
      sourceRef: {kind: HelmRepository, name: examples}
  values:
    replicas: 1
