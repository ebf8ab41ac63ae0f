apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec:
  nodeSelector: {zone: east}
  containers: [{name: main, image: app}]
