apiVersion: v1
kind: Pod
metadata:
  name: binary-affinity
  {{- with include "cozy-lib.scheduling.tags" . }}
  labels:
    {{- . | nindent 4 }}
  {{- end }}
  {{- with include "cozy-lib.scheduling.binaryAffinity" . }}
  annotations:
    {{- . | nindent 4 }}
  {{- end }}
spec:
  containers:
    - {name: main, image: example.com/main:1}
