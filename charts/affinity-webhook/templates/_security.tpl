{{/* Takes a list of two maps and returns the first as YAML, with the non-null entries of the second set on it. A null survives helm upgrade --reuse-values. */}}
{{- define "affinity-webhook.overlay" -}}
{{- $result := first . }}
{{- range $key, $value := last . }}
{{- if not (kindIs "invalid" $value) }}
{{- $_ := set $result $key $value }}
{{- end }}
{{- end }}
{{- toYaml $result }}
{{- end }}
