# Pods of this class run on spot nodes while those have capacity, and otherwise on on-demand nodes.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: cheap
spec:
  description: Spot nodes first, then on-demand nodes
  # Some providers label only their spot nodes, so the class allows every Linux node.
  nodeSelector:
    kubernetes.io/os: linux
  preferredNodeSelectorTerms:
    - weight: 100
      preference:
        matchExpressions:
          - {key: karpenter.sh/capacity-type, operator: In, values: [spot]}
  # Use the taint of your spot nodes. A preference has no effect on nodes that a Pod does not tolerate.
  tolerations:
    - {key: spot, operator: Exists, effect: NoSchedule}
