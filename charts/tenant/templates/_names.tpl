{{/* The tenant's name and namespace, by the same rule as in the webhook. */}}

{{/* Dashes are not allowed, because two tenants could then map to the same namespace. */}}
{{- define "tenant.name" -}}
{{- $name := trimPrefix "tenant-" .Release.Name }}
{{- if not (regexMatch "^[a-z0-9]{1,63}$" $name) }}
{{- fail (printf "release %q: name the release NAME or tenant-NAME, where NAME has only lowercase letters and digits" .Release.Name) }}
{{- end }}
{{- $name }}
{{- end -}}

{{- define "tenant.namespace" -}}
{{- $name := include "tenant.name" . }}
{{- $parent := .Release.Namespace }}
{{- if not (regexMatch "^tenant(-[a-z0-9]+)+$" $parent) }}
{{- fail (printf "namespace %q is not a tenant namespace: install a tenant in its parent's namespace, or in tenant-root for a top-level tenant" $parent) }}
{{- end }}
{{- if hasPrefix "tenant-root-" $parent }}
{{- fail (printf "namespace %q is not a tenant namespace: children of the root are named tenant-NAME, not tenant-root-NAME" $parent) }}
{{- end }}
{{- $namespace := printf "%s-%s" (eq $parent "tenant-root" | ternary "tenant" $parent) $name }}
{{- if gt (len $namespace) 63 }}
{{- fail (printf "namespace %q has more than 63 characters: choose a shorter name for the tenant" $namespace) }}
{{- end }}
{{- $namespace }}
{{- end -}}
