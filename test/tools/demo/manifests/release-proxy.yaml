# An application in dc1 whose chart omits the node selector from its Deployment.
# The short timeout makes the release fail quickly.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: proxy
  namespace: shop
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: TCPBalancer
    apps.cozystack.io/application.name: proxy
  annotations:
    affinity.cozystack.io/class: dc1
spec:
  interval: 5m
  timeout: 20s
  chart:
    spec:
      chart: forgetful
      sourceRef:
        kind: HelmRepository
        name: examples
