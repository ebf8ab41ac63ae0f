{{- if eq .Values.certificates.provider "helm" }}
{{- $certificates := include "affinity-webhook.helmCertificates" . | fromJsonArray }}
{{- range $i, $suffix := list "" "-next" }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "affinity-webhook.certificateSecret" $ }}{{ $suffix }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" $ | nindent 4 }}
type: kubernetes.io/tls
data:
  {{- index $certificates $i | toYaml | nindent 2 }}
{{- end }}
{{- end }}
