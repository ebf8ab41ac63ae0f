{{- if .Values.cycle }}
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: {{ .Release.Name }}-again
spec:
  interval: 5m
  chart:
    spec:
      chart: nested
      sourceRef: {kind: HelmRepository, name: examples}
  values: {cycle: true}
{{- end }}
