# The classes of the grid. The first five take turns as the default.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClassList
items:
  - metadata: {name: general}
    spec:
      nodeSelector: {pool: general}
  - metadata: {name: not-gpu}
    spec:
      nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: NotIn, values: [gpu]}]}]
  # Its nodes include the reserved one.
  - metadata: {name: zone-a}
    spec:
      nodeSelector: {zone: a}
  # A Pod needs its toleration to run there.
  - metadata: {name: dedicated}
    spec:
      nodeSelector: {pool: dedicated}
      tolerations: [{key: dedicated, operator: Exists}]
  # Its toleration would take a Pod without its selector to the reserved node.
  - metadata: {name: tolerant}
    spec:
      nodeSelector: {pool: general, zone: a}
      tolerations: [{key: gpu, operator: Exists}]
  - metadata: {name: spare}
    spec:
      nodeSelector: {pool: spare}
  # Its selector does not prove that it avoids the reserved node.
  - metadata: {name: open-gpu}
    spec:
      nodeSelector: {zone: b}
      tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
  - metadata: {name: gpu}
    spec:
      nodeSelector: {pool: gpu}
      tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
      exclusive:
        taints: [{key: gpu, effect: NoSchedule}]
