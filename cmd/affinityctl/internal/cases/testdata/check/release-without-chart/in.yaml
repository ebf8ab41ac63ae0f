apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: web
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  chart: {spec: {chart: web}}
