apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m"}}}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: absent}}]
