apiVersion: v1
kind: Pod
metadata:
  name: node-selector
spec:
  {{- include "cozy-lib.scheduling.nodeSelector" . | nindent 2 }}
  containers:
    - {name: main, image: example.com/main:1}
