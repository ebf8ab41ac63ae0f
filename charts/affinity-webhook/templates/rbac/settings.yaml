{{- /* Lets the leader write the ConfigMap in readers/settings.yaml. */}}
{{- if .Values.publishSettings }}
{{- $name := printf "%s-settings" (include "affinity-webhook.fullname" .) -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: kube-public
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  # The leader publishes the server's settings.
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - affinity-webhook-settings
    verbs:
      - get
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: kube-public
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "affinity-webhook.fullname" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
