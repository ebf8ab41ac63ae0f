apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: 4
  selector:
    matchLabels: {app: {{ .Release.Name }}}
  template:
    metadata:
      labels: {app: {{ .Release.Name }}}
    spec:
      {{- include "cozy-lib.scheduling.podSpec" . | nindent 6 }}
      {{- include "cozy-lib.scheduling.topologySpread" (list . (dict "app" .Release.Name)) | nindent 6 }}
      containers:
        - name: main
          image: {{ .Values.image }}
