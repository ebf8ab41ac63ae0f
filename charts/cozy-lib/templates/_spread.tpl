{{/*
Renders topologySpreadConstraints for the class's topologySpread. Takes a list of the root context,
the labels that select the workload's Pods (a dict, or YAML as "selectorLabels" helpers render it),
and optionally the chart's own constraints:

  include "cozy-lib.scheduling.topologySpread" (list . (include "web.selectorLabels" .) .Values.topologySpreadConstraints)

The chart's own constraint on a topology key wins.
*/}}
{{- define "cozy-lib.scheduling.topologySpread" -}}
{{- if not (and (kindIs "slice" .) (has (len .) (list 2 3))) }}
{{- fail "cozy-lib.scheduling.topologySpread takes a list of the root context, the selector labels and optionally the chart's own constraints" }}
{{- end }}
{{- $labels := index . 1 }}
{{- if kindIs "string" $labels }}
{{- $labels = fromYaml $labels }}
{{- end }}
{{- if or (not (kindIs "map" $labels)) (empty $labels) (hasKey $labels "Error") }}
{{- fail "cozy-lib.scheduling.topologySpread: the selector labels must be a map with at least one label" }}
{{- end }}
{{- $constraints := slice . 2 | first | default list }}
{{- $ownKeys := list }}
{{- range $constraints }}
{{- $ownKeys = append $ownKeys .topologyKey }}
{{- end }}
{{- /* Each revision of a Deployment or Rollout spreads on its own, or the old Pods would skew a rollout. Keys that a Pod lacks are ignored. */}}
{{- $revisionKeys := list "pod-template-hash" "rollouts-pod-template-hash" }}
{{- range ((first .).Values._scheduling | default dict).topologySpread }}
{{- if not (has .topologyKey $ownKeys) }}
{{- $constraints = append $constraints (dict "topologyKey" .topologyKey "maxSkew" (.maxSkew | default 1 | int)
  "whenUnsatisfiable" (.whenUnsatisfiable | default "DoNotSchedule") "labelSelector" (dict "matchLabels" $labels)
  "matchLabelKeys" $revisionKeys "nodeTaintsPolicy" "Honor") }}
{{- end }}
{{- end }}
{{- with $constraints -}}
topologySpreadConstraints:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}
