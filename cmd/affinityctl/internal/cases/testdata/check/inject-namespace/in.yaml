apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: dc1}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: contradicts
  namespace: shop
spec:
  template:
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc2}
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
  namespace: shop
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
