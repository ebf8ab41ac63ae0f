# The values that the webhook passes to the chart of a release in dc1.
_scheduling:
  nodeSelector:
    topology.kubernetes.io/zone: dc1
