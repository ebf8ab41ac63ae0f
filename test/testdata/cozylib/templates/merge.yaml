apiVersion: v1
kind: Pod
metadata:
  name: merge
spec:
  {{- include "cozy-lib.scheduling.merge" (list . .Values.own) | nindent 2 }}
  containers:
    - {name: main, image: example.com/main:1}
