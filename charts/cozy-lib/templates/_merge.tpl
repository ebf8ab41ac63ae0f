{{/*
Merges the class with the chart's own placement, so that a Pod must satisfy both. Takes a list of
the root context and a dict with the optional keys nodeSelector, affinity and tolerations:

  include "cozy-lib.scheduling.merge" (list . .Values.placement)

The chart's preferred node affinity and its Pod affinity are not changed.
*/}}
{{- define "cozy-lib.scheduling.merge" -}}
{{- $root := first . }}
{{- $own := last . | default dict }}
{{- $class := $root.Values._scheduling | default dict }}
{{- $merged := dict }}
{{- with include "cozy-lib.scheduling.mergedSelector" (list $root $own) | fromJson }}
{{- $_ := set $merged "nodeSelector" . }}
{{- end }}
{{- with include "cozy-lib.scheduling.mergedAffinity" (list $root $own) | fromJson }}
{{- $_ := set $merged "affinity" . }}
{{- end }}
{{- with concat ($own.tolerations | default list) ($class.tolerations | default list) | uniq }}
{{- $_ := set $merged "tolerations" . }}
{{- end }}
{{- with $merged }}
{{- toYaml . }}
{{- end }}
{{- end -}}

{{/* Fails if the chart and the class set one key to different values, instead of silently picking one. */}}
{{- define "cozy-lib.scheduling.mergedSelector" -}}
{{- $root := first . }}
{{- $class := $root.Values._scheduling | default dict }}
{{- $selector := (last .).nodeSelector | default dict | deepCopy }}
{{- range $key, $wanted := $class.nodeSelector }}
{{- if and (hasKey $selector $key) (ne (get $selector $key | toString) (toString $wanted)) }}
{{- fail (printf "nodeSelector %s: chart %s asks for %q, AffinityClass %q of release %s for %q; take the key out of the chart's own nodeSelector, or choose another class" $key $root.Chart.Name (get $selector $key | toString) ($class.affinityClass | default "") $root.Release.Name (toString $wanted)) }}
{{- end }}
{{- $_ := set $selector $key $wanted }}
{{- end }}
{{- toJson $selector }}
{{- end -}}

{{/* Node selector terms are ORed, so each term of the chart is combined with each term of the class. */}}
{{- define "cozy-lib.scheduling.mergedAffinity" -}}
{{- $affinity := (last .).affinity | default dict | deepCopy }}
{{- $wanted := include "cozy-lib.scheduling.termsBeyondSelector" (first .) | fromJsonArray }}
{{- if $wanted }}
{{- $node := $affinity.nodeAffinity | default dict }}
{{- with ($node.requiredDuringSchedulingIgnoredDuringExecution | default dict).nodeSelectorTerms }}
{{- $wanted = include "cozy-lib.scheduling.both" (list . $wanted) | fromJsonArray }}
{{- end }}
{{- $_ := set $node "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" $wanted) }}
{{- $_ := set $affinity "nodeAffinity" $node }}
{{- end }}
{{- toJson $affinity }}
{{- end -}}
