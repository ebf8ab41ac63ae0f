{{- if .Values.networkPolicy.enabled }}
{{- if .Values.hostNetwork }}
{{- fail "networkPolicy.enabled has no effect with hostNetwork, because NetworkPolicies do not apply to Pods on the node's network; set clients.caConfigMap instead" }}
{{- end }}
{{- if not .Values.networkPolicy.apiServer }}
{{- fail "networkPolicy.apiServer must list the API server's source addresses: an empty list would allow all traffic" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "affinity-webhook.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "affinity-webhook.selectorLabels" . | nindent 6 }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        {{- concat .Values.networkPolicy.apiServer (.Values.networkPolicy.aggregatedAPIServers | default list) | toYaml | nindent 8 }}
      ports:
        - {port: webhook, protocol: TCP}
    # Metrics and probes are read-only and expose no tenant data.
    - ports:
        - {port: metrics, protocol: TCP}
        - {port: probes, protocol: TCP}
{{- end }}
