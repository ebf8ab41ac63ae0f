apiVersion: v1
kind: Pod
metadata:
  name: topology-spread
spec:
  {{- include "cozy-lib.scheduling.topologySpread" (list . .Values.selectorLabels .Values.ownSpread) | nindent 2 }}
  containers:
    - {name: main, image: example.com/main:1}
