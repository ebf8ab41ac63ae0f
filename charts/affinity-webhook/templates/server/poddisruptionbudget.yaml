apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "affinity-webhook.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  minAvailable: {{ .Values.podDisruptionBudget.minAvailable }}
  # An unready replica must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "affinity-webhook.selectorLabels" . | nindent 6 }}
