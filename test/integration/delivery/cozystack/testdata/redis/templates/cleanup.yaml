apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-cleanup
  annotations:
    helm.sh/hook: post-delete
spec:
  template:
    metadata:
      labels: {app: {{ .Release.Name }}-cleanup}
    spec:
      restartPolicy: Never
      containers: [{name: cleanup, image: kubectl}]
