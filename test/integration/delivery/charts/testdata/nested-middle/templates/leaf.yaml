apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: {{ .Release.Name }}-leaf
spec:
  interval: 5m
  chart:
    spec:
      chart: forgetful
      sourceRef: {kind: HelmRepository, name: examples}
  values: {}
