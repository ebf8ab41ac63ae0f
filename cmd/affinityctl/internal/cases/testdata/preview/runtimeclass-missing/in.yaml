---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: d}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {runtimeClassName: kata, containers: [{name: main, image: "app:1", resources: {requests: {cpu: 1}}}]}}
