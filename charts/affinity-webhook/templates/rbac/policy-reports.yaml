{{- if .Values.policyReports }}
{{- $name := printf "%s-policy-reports" (include "affinity-webhook.fullname" .) -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  # The leader writes PolicyReports. It applies and lists them by name, so the rule covers only its own
  # reports.
  - apiGroups: [wgpolicyk8s.io]
    resources: [policyreports]
    resourceNames: [affinity-webhook]
    verbs: [create, delete, list, patch]
  # A denied Pod does not exist, so the audit lists workloads to find those that lack Pods.
  {{- range concat (include "affinity-webhook.workloadKinds" . | fromYamlArray) (include "affinity-webhook.configuredOwnerKinds" . | fromYamlArray) }}
  - apiGroups: [{{ .group | quote }}]
    resources: {{ toJson (sortAlpha .resources) }}
    verbs: [list]
  {{- end }}
  {{- if not .Values.previews.enabled }}
  # To find bound volumes outside a class. With previews, the server may list them anyway.
  - apiGroups: [""]
    resources: [persistentvolumeclaims, persistentvolumes]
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
