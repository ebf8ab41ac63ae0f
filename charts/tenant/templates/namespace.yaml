{{- /* tenant-root is there before any release in it: label it by hand. */}}
{{- $namespace := include "tenant.namespace" . }}
{{- if ne $namespace .Release.Namespace }}
{{- /* Whoever manages the parent chooses these values: they make nothing milder than it is there. */}}
{{- $mode := .Values.enforce }}
{{- $parent := lookup "v1" "Namespace" "" .Release.Namespace }}
{{- /* A tenant without the label may be governed by the platform's; a value that means nothing is deny. */}}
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
