{{- /* Renders the chart's own placement value after a merge, to show that merge does not modify it. */}}
{{- $_ := include "cozy-lib.scheduling.merge" (list . .Values.own) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: own
data:
  {{- toYaml .Values.own | nindent 2 }}
