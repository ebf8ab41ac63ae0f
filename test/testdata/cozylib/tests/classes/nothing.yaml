# The empty values that a platform may write for a release without a class.
_scheduling:
  affinityClass: ""
  nodeSelector: {}
  nodeAffinity: {}
  tolerations: []
