apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc1}
  preferredNodeSelectorTerms:
    - {weight: 10, preference: {matchExpressions: [{key: spot, operator: Exists}]}}
  topologySpread:
    - {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}
