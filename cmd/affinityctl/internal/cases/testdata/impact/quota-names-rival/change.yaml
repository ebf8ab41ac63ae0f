apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  namespace: shop
spec:
  replicas: 2
  selector: {matchLabels: {app: api}}
  strategy: {type: Recreate}
  template:
    metadata:
      labels: {app: api}
    spec:
      containers: [{name: main, image: "app:2", resources: {requests: {cpu: "100m"}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  strategy: {type: Recreate}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers: [{name: main, image: "app:2", resources: {requests: {cpu: "100m"}}}]
