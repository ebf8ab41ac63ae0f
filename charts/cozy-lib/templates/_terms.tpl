{{/* Internal helpers for node selector terms. They return JSON, because a helper can only return text. */}}

{{/* The terms of the whole class. Falls back to nodeSelector if the platform provides no nodeAffinity. */}}
{{- define "cozy-lib.scheduling.terms" -}}
{{- $affinity := (.Values._scheduling | default dict).nodeAffinity | default dict }}
{{- $required := $affinity.requiredDuringSchedulingIgnoredDuringExecution | default dict }}
{{- $required.nodeSelectorTerms | default (include "cozy-lib.scheduling.selectorTerms" . | fromJsonArray) | toJson }}
{{- end -}}

{{/* The class's nodeSelector, converted to terms. */}}
{{- define "cozy-lib.scheduling.selectorTerms" -}}
{{- $expressions := list }}
{{- range $key, $value := (.Values._scheduling | default dict).nodeSelector }}
{{- $expressions = append $expressions (dict "key" $key "operator" "In" "values" (list $value)) }}
{{- end }}
{{- empty $expressions | ternary list (list (dict "matchExpressions" $expressions)) | toJson }}
{{- end -}}

{{/* The terms of the whole class, or none if nodeSelector already expresses it. */}}
{{- define "cozy-lib.scheduling.termsBeyondSelector" -}}
{{- $terms := include "cozy-lib.scheduling.terms" . }}
{{- eq $terms (include "cozy-lib.scheduling.selectorTerms" .) | ternary "[]" $terms }}
{{- end -}}

{{/*
Takes two lists of terms and returns terms that match the nodes that both lists match. An empty
term matches no node, so combining it with another term gives an empty term.
*/}}
{{- define "cozy-lib.scheduling.both" -}}
{{- $both := list }}
{{- range $one := first . }}
{{- range $other := last $ }}
{{- $term := dict }}
{{- range $field := list "matchExpressions" "matchFields" }}
{{- with concat (get $one $field | default list) (get $other $field | default list) | uniq }}
{{- $_ := set $term $field . }}
{{- end }}
{{- end }}
{{- $both = append $both (or (empty $one) (empty $other) | ternary dict $term) }}
{{- end }}
{{- end }}
{{- $both | uniq | toJson }}
{{- end -}}
