{{- if eq (include "affinity-webhook.certificateProvider" .) "helm" }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "affinity-webhook.certificateSecret" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
type: kubernetes.io/tls
data:
  {{- include "affinity-webhook.helmCertificate" . | fromJson | toYaml | nindent 2 }}
{{- end }}
