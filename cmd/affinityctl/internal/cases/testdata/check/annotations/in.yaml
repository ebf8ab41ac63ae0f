apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny}
  annotations: {affinity.cozystack.io/default-class: dc1}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: by-namespace
  namespace: shop
spec:
  template:
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: by-owner
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc2}
spec:
  template:
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: by-pod
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  template:
    metadata:
      annotations: {affinity.cozystack.io/class: dc2}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc2}
      containers: [{name: main, image: example.com/app:1}]
