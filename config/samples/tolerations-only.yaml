# Pods of this class leave a failed node after 30 seconds, instead of Kubernetes' default of 300.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: failover
spec:
  description: Any Linux node, with a fast failover
  # Every class needs a selector. This one matches all Linux nodes.
  nodeSelector:
    kubernetes.io/os: linux
  tolerations:
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
    - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
