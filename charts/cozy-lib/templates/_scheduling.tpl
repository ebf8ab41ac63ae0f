{{/*
Helpers that render the scheduling constraints of an application's AffinityClass. The webhook, or
the platform, writes the class into the release's values. Users do not set it:

  _scheduling: {affinityClass, nodeSelector, nodeAffinity, tolerations}

nodeAffinity expresses the whole class, and nodeSelector the part that a node selector can express.
Each may be empty, null or missing. Without _scheduling, the helpers render nothing.

Call every helper except merge with the root context: include "..." .
*/}}

{{/* Renders all fields that the class needs in a Pod spec. Most charts need only this helper. */}}
{{- define "cozy-lib.scheduling.podSpec" -}}
{{- include "cozy-lib.scheduling.merge" (list . dict) }}
{{- end -}}

{{/* Renders nodeSelector, or nothing for a class that has only node selector terms. */}}
{{- define "cozy-lib.scheduling.nodeSelector" -}}
{{- with (.Values._scheduling | default dict).nodeSelector -}}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* Renders the whole class as nodeAffinity, for resources that have no nodeSelector field. */}}
{{- define "cozy-lib.scheduling.nodeAffinity" -}}
{{- with include "cozy-lib.scheduling.terms" . | fromJsonArray -}}
nodeAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    nodeSelectorTerms:
      {{- toYaml . | nindent 6 }}
{{- end }}
{{- end -}}

{{/* Renders the class's tolerations. */}}
{{- define "cozy-lib.scheduling.tolerations" -}}
{{- with (.Values._scheduling | default dict).tolerations -}}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}
