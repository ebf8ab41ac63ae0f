# A class for either datacenter. A node selector cannot express OR, so it uses terms.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: dc12
spec:
  description: Nodes of datacenter 1 or 2
  nodeSelectorTerms:
    - matchExpressions:
        - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
