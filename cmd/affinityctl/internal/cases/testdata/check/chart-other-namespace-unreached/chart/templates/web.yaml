apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  template:
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: far
  namespace: other
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
