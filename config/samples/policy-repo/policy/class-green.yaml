apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: green
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc2}
