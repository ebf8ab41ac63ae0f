apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: ha
spec:
  description: Spread over both datacenters
  nodeSelectorTerms:
    - matchExpressions:
        - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
  topologySpread:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}
  preferredNodeSelectorTerms:
    - weight: 100
      preference:
        matchExpressions:
          - {key: kubernetes.io/hostname, operator: In, values: [dc1-b, dc2-b]}
