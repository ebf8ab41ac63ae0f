apiVersion: v1
kind: Pod
metadata: {name: driver, namespace: analytics}
spec:
  containers: [{name: main, image: app, resources: {limits: {nvidia.com/gpu: '1'}}}]
  tolerations: [{key: dedicated, operator: Exists}]
