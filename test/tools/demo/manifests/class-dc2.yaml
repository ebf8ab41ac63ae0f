# The demo creates this class only after a release has started to use it.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: dc2
spec:
  description: Nodes of datacenter 2
  nodeSelector:
    topology.kubernetes.io/zone: dc2
