# A class with one nodeSelector label.
_scheduling:
  affinityClass: dc1
  nodeSelector: {topology.kubernetes.io/zone: dc1}
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions:
            - {key: topology.kubernetes.io/zone, operator: In, values: [dc1]}
  tolerations: []
