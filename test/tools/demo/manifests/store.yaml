apiVersion: v1
kind: Namespace
metadata:
  name: store
---
# No two of these Pods may share a node. The default class has only one, so they opt out of it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: store
  annotations: {affinity.cozystack.io/class: ""}
spec:
  replicas: 3
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: web}
      containers:
        - name: web
          image: example.com/web:1
          resources:
            requests: {cpu: "2", memory: 4Gi}
