{{/* What admission finds changed between two objects. */}}

{{/*
changedKeys takes the expressions of two maps, words for the keys and those that may
differ, and writes the list of the other keys in which the maps differ.
*/}}
{{- define "affinity-webhook.changedKeys" -}}
{{- $before := index . 0 }}
{{- $after := index . 1 -}}
({{ $before }}.map(k, k) + {{ $after }}.filter(k, !(k in {{ $before }})))
.filter(k, !(k in {{ index . 3 | toJson }}) && !(k in {{ $before }} && k in {{ $after }} && {{ $before }}[k] == {{ $after }}[k]))
.map(k, '{{ index . 2 }}' + k)
{{- end }}

{{/* The request is made by the server's own account. */}}
{{- define "affinity-webhook.byTheServer" -}}
request.userInfo.username == {{ printf "system:serviceaccount:%s:%s" .Release.Namespace (include "affinity-webhook.fullname" .) | toJson }}
{{- end }}
