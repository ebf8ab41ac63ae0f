web:
  nodeSelector: {kubernetes.io/os: linux}
  affinity: {}
  tolerations: []
worker:
  pod:
    nodeSelector: {}
    affinity: {}
    tolerations: []
