# The class of a tenant that must stay in the EU. docs/guides/tenants.md restricts a namespace to it.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: eu
spec:
  description: Nodes in the EU
  nodeSelector:
    topology.kubernetes.io/region: eu
