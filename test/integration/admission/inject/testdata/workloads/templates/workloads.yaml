{{- define "metadata" -}}
{name: {{ .name }}, labels: {{ toJson .Values.labels }}, annotations: {{ toJson (merge (.more | default dict) .Values.annotations) }}}
{{- end }}
{{- define "pod" -}}
{metadata: {labels: {app: {{ .name }}}, annotations: {{ toJson .Values.podAnnotations }}}, spec: {restartPolicy: {{ .restart }}, containers: [{name: main, image: none}]}}
{{- end }}
{{- range $name, $kind := dict "deployment" "Deployment" "statefulset" "StatefulSet" }}
---
apiVersion: apps/v1
kind: {{ $kind }}
metadata: {{ include "metadata" (dict "name" $name "Values" $.Values) }}
spec:
  replicas: 2
  selector: {matchLabels: {app: {{ $name }}}}
  template: {{ include "pod" (dict "name" $name "restart" "Always" "Values" $.Values) }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata: {{ include "metadata" (dict "name" "cronjob" "Values" .Values) }}
spec:
  schedule: "@yearly"
  jobTemplate:
    spec:
      template: {{ include "pod" (dict "name" "cronjob" "restart" "Never" "Values" .Values) }}
---
apiVersion: batch/v1
kind: Job
metadata: {{ include "metadata" (dict "name" "hook" "Values" .Values "more" (dict "helm.sh/hook" "pre-install")) }}
spec:
  template: {{ include "pod" (dict "name" "hook" "restart" "Never" "Values" .Values) }}
{{- if .Values.database }}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {{ include "metadata" (dict "name" "db" "Values" .Values) }}
spec:
  instances: 2
{{- end }}
