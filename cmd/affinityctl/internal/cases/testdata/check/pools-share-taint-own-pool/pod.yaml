apiVersion: v1
kind: Pod
metadata: {name: driver, namespace: analytics}
spec:
  containers: [{name: main, image: app, resources: {requests: {cpu: 500m}}}]
  nodeSelector: {spark: 'true'}
  tolerations: [{key: dedicated, operator: Exists}]
