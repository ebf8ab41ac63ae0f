apiVersion: v1
kind: Namespace
metadata:
  name: ml
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/allowed-classes: gpu, affinity.cozystack.io/default-class: gpu}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: train
  namespace: ml
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  template:
    spec:
      tolerations: [{operator: Exists}]
      containers: [{name: main, image: example.com/app:1}]
