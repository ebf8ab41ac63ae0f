{{/* Computes the values that charts in the tenant's namespace receive through the cozystack-values Secret. */}}

{{/*
The values in the parent's Secret. Empty if the Secret does not exist or the chart is rendered
offline. The root tenant reads its own Secret.
*/}}
{{- define "tenant.parentValues" -}}
{{- $secret := lookup "v1" "Secret" .Release.Namespace "cozystack-values" | default dict }}
{{- $values := get ($secret.data | default dict) "values.yaml" | b64dec | fromYaml }}
{{- if hasKey $values "Error" }}
{{- fail (printf "Secret %s/cozystack-values: values.yaml: %s" .Release.Namespace $values.Error) }}
{{- end }}
{{- toYaml $values }}
{{- end -}}

{{/*
Applies the same inheritance as the webhook: the allowed classes are the intersection of the
tenant's and the parent's, and the default is the nearest one that is allowed. An absent list
allows all classes and an empty list allows none, so the two must stay distinct.
*/}}
{{- define "tenant.values" -}}
{{- $values := include "tenant.parentValues" . | fromYaml }}
{{- $namespace := $values._namespace | default dict }}
{{- if eq (include "tenant.namespace" .) .Release.Namespace }}
{{- $namespace = omit $namespace "allowedAffinityClasses" "defaultAffinityClass" }}
{{- end }}
{{- $parents := $namespace.allowedAffinityClasses }}
{{- $own := .Values.allowedAffinityClasses }}
{{- $allowed := kindIs "slice" $own | ternary $own $parents }}
{{- if and (kindIs "slice" $own) (kindIs "slice" $parents) }}
{{- $allowed = list }}
{{- range $own }}
{{- if has . $parents }}
{{- $allowed = append $allowed . }}
{{- end }}
{{- end }}
{{- end }}
{{- $default := "" }}
{{- range list .Values.defaultAffinityClass $namespace.defaultAffinityClass }}
{{- if and . (or (not (kindIs "slice" $allowed)) (has . ($allowed | default list))) }}
{{- $default = $default | default . }}
{{- end }}
{{- end }}
{{- $namespace = omit $namespace "allowedAffinityClasses" "defaultAffinityClass" }}
{{- if kindIs "slice" $allowed }}
{{- $_ := set $namespace "allowedAffinityClasses" $allowed }}
{{- end }}
{{- with $default }}
{{- $_ := set $namespace "defaultAffinityClass" . }}
{{- end }}
{{- toYaml (set $values "_namespace" $namespace) }}
{{- end -}}
