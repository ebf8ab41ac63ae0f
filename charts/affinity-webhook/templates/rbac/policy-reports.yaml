{{- if .Values.policyReports }}
{{- $name := printf "%s-policy-reports" (include "affinity-webhook.fullname" .) -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  # Its own alone: they are applied, and listed, by name.
  - apiGroups: [wgpolicyk8s.io]
    resources: [policyreports]
    resourceNames: [affinity-webhook]
    verbs: [create, delete, list, patch]
  # A Pod that is refused is seen only in what lacks it.
  {{- range concat (include "affinity-webhook.workloadKinds" . | fromYamlArray) (include "affinity-webhook.configuredOwnerKinds" . | fromYamlArray) }}
  - apiGroups: [{{ .group | quote }}]
    resources: {{ toJson (sortAlpha .resources) }}
    verbs: [list]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "affinity-webhook.fullname" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
