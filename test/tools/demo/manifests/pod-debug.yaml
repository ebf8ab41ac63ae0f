# This Pod contradicts dc1, the default class of its namespace.
apiVersion: v1
kind: Pod
metadata:
  name: debug
  namespace: team
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc2}
  containers:
    - {name: main, image: example.com/debug:1}
