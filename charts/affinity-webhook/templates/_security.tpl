{{/*
The security contexts of the server and the UI. The defaults of values.yaml are repeated here
because helm upgrade --reuse-values from an older release does not have them.
*/}}

{{/* The user and group IDs are optional, so that OpenShift can assign them. */}}
{{- define "affinity-webhook.podSecurityContext" -}}
{{- $given := .Values.podSecurityContext | default (dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532) }}
{{- include "affinity-webhook.overlay" (list (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) $given) }}
{{- end }}

{{- define "affinity-webhook.securityContext" -}}
{{- $defaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- include "affinity-webhook.overlay" (list $defaults .Values.securityContext) }}
{{- end }}

{{/* Takes a list of two maps and returns the first as YAML, with the non-null entries of the second set on it. */}}
{{- define "affinity-webhook.overlay" -}}
{{- $result := first . }}
{{- range $key, $value := last . }}
{{- if not (kindIs "invalid" $value) }}
{{- $_ := set $result $key $value }}
{{- end }}
{{- end }}
{{- toYaml $result }}
{{- end }}
