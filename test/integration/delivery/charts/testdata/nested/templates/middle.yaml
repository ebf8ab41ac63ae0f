apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: {{ .Release.Name }}-middle
spec:
  interval: 5m
  chart:
    spec:
      chart: nested-middle
      sourceRef: {kind: HelmRepository, name: examples}
  values: {cycle: {{ .Values.cycle }}}
