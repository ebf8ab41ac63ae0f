# The Pods of each workload in this class are spread evenly over two zones.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: zones
spec:
  description: Spread over the zones dc1 and dc2
  # A Pod that selects a label which the class does not would get no minDomains.
  nodeSelector:
    kubernetes.io/os: linux
  nodeSelectorTerms:
    - matchExpressions:
        - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
  # Set minDomains to the number of zones.
  topologySpread:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, minDomains: 2, whenUnsatisfiable: DoNotSchedule}
    # Karpenter buys extra nodes for the soft host spread that the server adds. To avoid that, enable
    # this line, and set maxSkew to the number of replicas that may share a node.
    # - {topologyKey: kubernetes.io/hostname, maxSkew: 10, whenUnsatisfiable: ScheduleAnyway}
