{{- /* Uses only node affinity, as for an operator whose resource has no nodeSelector field. */}}
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: {{ .Release.Name }}
spec:
  instances: {{ .Values.instances }}
  storage:
    size: 1Gi
  affinity:
    enablePodAntiAffinity: false
    {{- include "cozy-lib.scheduling.nodeAffinity" . | nindent 4 }}
    {{- include "cozy-lib.scheduling.tolerations" . | nindent 4 }}
