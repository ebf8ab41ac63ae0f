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
  # Flux polls every five seconds. If the timeout ends during a poll, its message blames a rate limit.
  timeout: 23s
  chart:
    spec:
      chart: forgetful
      sourceRef:
        kind: HelmRepository
        name: examples
