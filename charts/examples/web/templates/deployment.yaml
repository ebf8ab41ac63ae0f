apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      app: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}
    spec:
      {{- include "cozy-lib.scheduling.podSpec" . | nindent 6 }}
      containers:
        - name: main
          image: {{ .Values.image }}
          ports:
            - name: http
              containerPort: 8080
          resources:
            requests: {cpu: 500m, memory: 512Mi}
