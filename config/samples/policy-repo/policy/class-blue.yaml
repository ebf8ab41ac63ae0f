apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: blue
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc1}
