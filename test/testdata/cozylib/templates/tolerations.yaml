apiVersion: v1
kind: Pod
metadata:
  name: tolerations
spec:
  {{- include "cozy-lib.scheduling.tolerations" . | nindent 2 }}
  containers:
    - {name: main, image: example.com/main:1}
