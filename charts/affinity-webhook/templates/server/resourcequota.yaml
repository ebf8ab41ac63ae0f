{{- if and .Values.resourceQuota.enabled (has .Values.priorityClassName (list "system-cluster-critical" "system-node-critical")) -}}
# GKE admits Pods of this PriorityClass only in a namespace that has a quota for it. The limit is
# too high to reach, so that the quota never stops other Pods in the namespace.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ include "affinity-webhook.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  hard:
    pods: 1G
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values:
          - {{ .Values.priorityClassName }}
{{- end }}
