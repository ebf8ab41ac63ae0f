global:
  nodeSelector: {}
