---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web, namespace: shop, uid: d}
spec:
  updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:2", resources: {requests: {cpu: 3}}}]}}
