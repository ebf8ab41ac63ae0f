{{- /* The namespace tenant-root exists before this release, so an administrator must label it. */}}
{{- $namespace := include "tenant.namespace" . }}
{{- if ne $namespace .Release.Namespace }}
{{- /* The parent's users choose these values, so the mode is never less strict than the parent's. */}}
{{- $mode := .Values.enforce }}
{{- $parent := lookup "v1" "Namespace" "" .Release.Namespace }}
{{- /* A parent without the label may be governed through platformNamespaces, so assume deny. An invalid mode also counts as deny. */}}
{{- $unlabelled := ternary "audit" "deny" (or (empty $parent) (eq .Release.Namespace "tenant-root")) }}
{{- $above := dig "metadata" "labels" "affinity.cozystack.io/enforce" $unlabelled $parent }}
{{- if not (has $above (list "warn" "audit")) }}
{{- $mode = "deny" }}
{{- else if eq $mode "audit" }}
{{- $mode = $above }}
{{- end }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ $namespace }}
  labels:
    affinity.cozystack.io/enforce: {{ $mode }}
    affinity.cozystack.io/tenant: "true"
{{- end }}
