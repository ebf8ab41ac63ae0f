apiVersion: v1
kind: Pod
metadata:
  name: node-affinity
spec:
  {{- with include "cozy-lib.scheduling.nodeAffinity" . }}
  affinity:
    {{- . | nindent 4 }}
  {{- end }}
  containers:
    - {name: main, image: example.com/main:1}
