apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  template:
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      containers: [{name: main, image: example.com/app:1}]
