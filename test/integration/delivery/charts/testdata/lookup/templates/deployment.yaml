{{- if lookup "v1" "ConfigMap" .Release.Namespace "feature" }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}
spec:
  containers:
    - name: main
      image: registry.example.org/main
{{- end }}
