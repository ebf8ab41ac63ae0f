apiVersion: v1
kind: Namespace
metadata:
  name: {{ ternary "tenant" .Release.Namespace (eq .Release.Namespace "tenant-root") }}-{{ trimPrefix "tenant-" .Release.Name }}
  labels:
    namespace.cozystack.io/host: ""
