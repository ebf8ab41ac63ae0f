apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: ingress
spec:
  selector:
    matchLabels: {app: ingress}
  updateStrategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    metadata:
      labels: {app: ingress}
    spec:
      tolerations:
        - {key: own, operator: Exists}
      containers:
        - name: main
          image: {{ .Values.image }}
