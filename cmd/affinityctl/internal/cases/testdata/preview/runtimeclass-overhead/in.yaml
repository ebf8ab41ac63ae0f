---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: d}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {runtimeClassName: kata, containers: [{name: main, image: "app:1", resources: {requests: {cpu: 2}}}]}}
---
{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: kata}, handler: h, overhead: {podFixed: {cpu: 100m}}}
