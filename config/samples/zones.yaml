# The Pods of each workload in this class are spread evenly over two zones.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: zones
spec:
  description: Spread over the zones dc1 and dc2
  nodeSelectorTerms:
    - matchExpressions:
        - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
  topologySpread:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}
