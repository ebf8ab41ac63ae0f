# A class that needs node selector terms.
_scheduling:
  affinityClass: dc12
  nodeSelector: {}
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions:
            - {key: topology.kubernetes.io/zone, operator: In, values: [dc1]}
        - matchFields:
            - {key: metadata.name, operator: In, values: [spare]}
  tolerations: []
