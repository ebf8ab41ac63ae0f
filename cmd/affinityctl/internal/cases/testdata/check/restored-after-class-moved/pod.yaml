apiVersion: v1
kind: Pod
metadata:
  name: restored
  namespace: shop
  annotations:
    affinity.cozystack.io/injected: '{"classes":["a"],"sources":{"a":"annotation"},"nodeSelector":{"pool":"b"}}'
spec:
  nodeSelector: {pool: b}
  containers: [{name: c, image: app}]
