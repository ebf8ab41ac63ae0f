{{/*
The web UI reads the cluster with the bearer token of each request. It has no ServiceAccount
token and no role binding of its own.
*/}}
{{- if .Values.ui.enabled }}
{{- if not .Values.ui.from }}
{{- fail "ui.from must select the authenticating proxy: otherwise anyone in the cluster could try bearer tokens against the UI" }}
{{- end }}
{{- $name := printf "%s-ui" (include "affinity-webhook.fullname" .) }}
{{- $labels := dict "app.kubernetes.io/name" $name "app.kubernetes.io/instance" .Release.Name }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- toYaml $labels | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      nodeSelector:
        kubernetes.io/os: linux
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "affinity-webhook.overlay" (list dict .Values.podSecurityContext) | nindent 8 }}
      containers:
        - name: affinityctl
          image: {{ include "affinity-webhook.image" (dict "root" . "image" .Values.ui.image) }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - /affinityctl
          args:
            - ui
            - --behind-proxy
            - --address=0.0.0.0
            - --port=8005
            - --server=https://kubernetes.default.svc
            - --certificate-authority=/ca/ca.crt
            - --cache-dir=/cache
            {{- include "affinity-webhook.rules" . | nindent 12 }}
            {{- /* The server turns a setting off if its flag is absent, but affinityctl would assume the chart's default. */}}
            {{- if not .Values.platformNamespaces.all }}
            - --platform-all=off
            {{- end }}
            {{- if not (include "affinity-webhook.injectsByPlatform" .) }}
            - --platform-inject=false
            {{- end }}
            {{- if not (include "affinity-webhook.reservedNodesMode" .) }}
            - --reserved-nodes=off
            {{- end }}
            {{- range .Values.ui.hosts }}
            - --host={{ . }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8005
          readinessProbe:
            tcpSocket:
              port: http
          resources:
            {{- toYaml .Values.ui.resources | nindent 12 }}
          securityContext:
            {{- include "affinity-webhook.overlay" (list dict .Values.securityContext) | nindent 12 }}
          volumeMounts:
            - name: ca
              mountPath: /ca
              readOnly: true
            # The API discovery cache, which is the same for all users.
            - name: cache
              mountPath: /cache
      volumes:
        - name: ca
          configMap:
            name: kube-root-ca.crt
        - name: cache
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  selector:
    {{- toYaml $labels | nindent 4 }}
  ports:
    - name: http
      port: 80
      targetPort: http
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- toYaml $labels | nindent 6 }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        {{- toYaml .Values.ui.from | nindent 8 }}
      ports:
        - {port: http, protocol: TCP}
{{- end }}
