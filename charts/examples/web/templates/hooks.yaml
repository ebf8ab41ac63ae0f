{{- /* Hook Pods belong to the release, so they must satisfy its class too. */}}
{{- range $name, $hook := dict "prepare" "pre-install,pre-upgrade" "check" "post-install,post-upgrade" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  annotations:
    helm.sh/hook: {{ $hook }}
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  template:
    spec:
      restartPolicy: Never
      {{- include "cozy-lib.scheduling.podSpec" $ | nindent 6 }}
      containers:
        - name: main
          image: {{ $.Values.image }}
          args: [{{ $name }}]
{{- end }}
