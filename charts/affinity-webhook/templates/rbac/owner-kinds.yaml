{{/*
Permission to read the owners of Pods. The first ClusterRole has no rules of its own: Kubernetes
aggregates every ClusterRole with the label into it, so an operator's chart can add its own kinds.
*/}}
{{- $name := printf "%s-owner-kinds" (include "affinity-webhook.fullname" .) -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        affinity.cozystack.io/owner-kinds: "true"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-known
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
    affinity.cozystack.io/owner-kinds: "true"
rules:
  # The server reads the metadata of a Pod's owners. The kinds come from the chart values ownerKinds and
  # extraOwnerKinds.
  {{- /* The built-in kinds are included whatever the values are. */}}
  {{- $groups := dict "" (list "persistentvolumeclaims" "pods" "services") "networking.k8s.io" (list "ingresses") }}
  {{- range concat (include "affinity-webhook.workloadKinds" . | fromYamlArray) (include "affinity-webhook.configuredOwnerKinds" . | fromYamlArray) }}
  {{- $_ := set $groups .group (concat (get $groups .group | default list) .resources | uniq) }}
  {{- end }}
  {{- range $group, $resources := $groups }}
  - apiGroups:
      - {{ $group | quote }}
    resources:
      {{- toYaml (sortAlpha $resources) | nindent 6 }}
    verbs:
      - get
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
