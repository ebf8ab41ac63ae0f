{{- /* Hook Pods belong to the release, so they must satisfy its class too. */}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-check
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  template:
    spec:
      restartPolicy: Never
      {{- include "cozy-lib.scheduling.podSpec" . | nindent 6 }}
      containers:
        - name: main
          image: {{ .Values.image }}
          args: [check]
