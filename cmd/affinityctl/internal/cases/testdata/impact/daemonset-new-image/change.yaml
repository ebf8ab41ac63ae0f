apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata:
      labels: {app: agent}
    spec:
      containers: [{name: main, image: "app:2", resources: {requests: {cpu: "100m"}}}]
