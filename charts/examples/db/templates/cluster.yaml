{{- /* The operator copies nodeSelector, nodeAffinity and tolerations from here to its Pods. */}}
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: {{ .Release.Name }}
spec:
  instances: {{ .Values.instances }}
  storage:
    size: 1Gi
  {{- with include "cozy-lib.scheduling.podSpec" . | fromYaml }}
  affinity:
    {{- merge (omit . "affinity") (.affinity | default dict) | toYaml | nindent 4 }}
  {{- end }}
