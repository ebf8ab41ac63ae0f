{{/* CEL expressions for the admission rules that restrict what the server itself may change. */}}

{{/*
Returns a CEL expression for the list of keys that differ between two maps. Takes a list: the
expression of the old map, that of the new map, a prefix for each reported key, and the keys to ignore.
*/}}
{{- define "affinity-webhook.changedKeys" -}}
{{- $before := index . 0 }}
{{- $after := index . 1 -}}
({{ $before }}.map(k, k) + {{ $after }}.filter(k, !(k in {{ $before }})))
.filter(k, !(k in {{ index . 3 | toJson }}) && !(k in {{ $before }} && k in {{ $after }} && {{ $before }}[k] == {{ $after }}[k]))
.map(k, '{{ index . 2 }}' + k)
{{- end }}

{{/* A CEL expression that is true for a request by the server's ServiceAccount. */}}
{{- define "affinity-webhook.byTheServer" -}}
request.userInfo.username == {{ printf "system:serviceaccount:%s:%s" .Release.Namespace (include "affinity-webhook.fullname" .) | toJson }}
{{- end }}
