# A class, written by the platform admin, that selects the nodes of datacenter 1.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: dc1
spec:
  description: Nodes of datacenter 1
  nodeSelector:
    topology.kubernetes.io/zone: dc1
