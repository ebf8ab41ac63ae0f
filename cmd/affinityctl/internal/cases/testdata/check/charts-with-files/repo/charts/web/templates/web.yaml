apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  template:
    spec:
      nodeSelector: {{ toJson .Values._scheduling.nodeSelector }}
      containers: [{name: main, image: example.com/app:1}]
