apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  nodeSelector:
    zone: {{ .Values.zone }}
  containers: [{name: main, image: app}]
