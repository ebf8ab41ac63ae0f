apiVersion: v1
kind: Pod
metadata:
  name: pod-spec
spec:
  {{- include "cozy-lib.scheduling.podSpec" . | nindent 2 }}
  containers:
    - {name: main, image: example.com/main:1}
