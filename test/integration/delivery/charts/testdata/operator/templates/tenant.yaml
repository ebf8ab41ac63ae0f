apiVersion: minio.min.io/v2
kind: Tenant
metadata:
  name: {{ .Release.Name }}
spec:
  pools:
    - name: first
      servers: 4
      volumesPerServer: 1
