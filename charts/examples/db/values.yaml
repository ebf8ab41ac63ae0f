instances: 3

# The AffinityClass of the application. Empty means the tenant's default.
affinityClass: ""

# The scheduling constraints of the release's class. The webhook or the platform writes this value.
# Do not set it yourself.
_scheduling:
  affinityClass: ""
  nodeSelector: {}
  nodeAffinity: {}
  tolerations: []
