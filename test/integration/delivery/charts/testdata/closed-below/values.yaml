controller:
  nodeSelector: {}
  affinity: {}
  tolerations: []
