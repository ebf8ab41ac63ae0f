---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web, namespace: shop, uid: d}
spec:
  replicas: 2
  volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: late, resources: {requests: {storage: 5Gi}}}}]
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: 1}}}]}}
