# A class with a nodeSelector, terms and tolerations.
_scheduling:
  affinityClass: gpu
  nodeSelector: {node.kubernetes.io/gpu: "true"}
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions:
            - {key: node.kubernetes.io/gpu, operator: In, values: ["true"]}
            - {key: topology.kubernetes.io/zone, operator: NotIn, values: [dc3]}
  tolerations:
    - {key: gpu, operator: Exists, effect: NoSchedule}
