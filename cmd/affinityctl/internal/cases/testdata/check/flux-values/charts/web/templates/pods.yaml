apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  namespace: shop
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Values.top }}-{{ .Values.nested.key }}-{{ kindOf .Values.quoted }}-{{ len .Values.literal }}
  namespace: shop
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
