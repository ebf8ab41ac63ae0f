apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
