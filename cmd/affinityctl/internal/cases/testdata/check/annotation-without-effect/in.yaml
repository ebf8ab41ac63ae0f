apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  template:
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: labelled
  namespace: other
  labels: {affinity.cozystack.io/class: dc1}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly, namespace: other}
spec:
  jobTemplate:
    metadata:
      annotations: {affinity.cozystack.io/class: dc1}
    spec: {template: {spec: {containers: []}}}
