{{- if .Values.dashboard.enabled }}
# Grafana's sidecar loads ConfigMaps that have the label grafana_dashboard.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "affinity-webhook.fullname" . }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
    grafana_dashboard: "1"
    {{- with .Values.dashboard.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
data:
  affinity-webhook.json: |-
    {{- .Files.Get "files/monitoring/dashboard.json" | nindent 4 }}
{{- end }}
