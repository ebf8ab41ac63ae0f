apiVersion: apps/v1
kind: Deployment
metadata:
  name: train
  namespace: ml
  annotations: {affinity.cozystack.io/class: gpu}
spec:
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec: {containers: [{name: main, image: nginx}]}
