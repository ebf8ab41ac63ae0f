# A class with every field. It needs nodeSelector, nodeSelectorTerms or both, and the rest is optional.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: databases
  annotations:
    # With "true", Pods that get no other class get or prefer this one.
    affinity.cozystack.io/is-default-class: "false"
spec:
  # Users read this when they choose a class.
  description: Nodes with local NVMe disks, in two zones

  # A node is in the class if it has all of these labels...
  nodeSelector:
    example.com/pool: databases
  # ...and matches at least one of these terms. Both fields are enforced.
  nodeSelectorTerms:
    - matchExpressions:
        - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}

  # Reserve the nodes for these namespaces, and for those that have it among their allowed classes.
  # The class tolerates these taints, and you put them on the nodes yourself. A real reserved pool is best selected by one label.
  exclusive:
    taints:
      - {key: dedicated, value: databases, effect: NoSchedule}
    namespaces: [orders]

  # The next three fields are added to Pods, but a Pod is not denied for lacking them.
  # Let the Pods run on nodes with other taints.
  tolerations:
    - {key: example.com/disk, value: nvme, effect: NoSchedule}
  # Prefer some nodes of the class. A weight is between 1 and 100.
  preferredNodeSelectorTerms:
    - weight: 50
      preference:
        matchExpressions:
          - {key: example.com/generation, operator: In, values: [new]}
  # Spread the Pods of each workload over the zones.
  topologySpread:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1                        # Two zones may differ by one Pod.
      whenUnsatisfiable: DoNotSchedule  # ScheduleAnyway makes the spread a preference.
      minDomains: 2                     # Wait for a second zone instead of filling the first.

  # What happens to a Pod that could run outside the class: Deny (the default), Warn or Audit.
  enforcementAction: Deny

  # cluster-autoscaler adds nodes on demand, so reports accept an empty or full class.
  scalesFromZero: true

  # Make "affinityctl drain" plan for a whole spare node, not only for the evicted Pods.
  surge:
    wholeNodeReservation: true
