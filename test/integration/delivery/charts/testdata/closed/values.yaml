replicas: 1
nodeSelector: {}
affinity: {}
tolerations: []
