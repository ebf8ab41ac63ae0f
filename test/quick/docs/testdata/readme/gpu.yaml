# The class of the README, with another namespace.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {node.kubernetes.io/gpu: "true"}
  exclusive:
    taints: [{key: gpu, effect: NoSchedule}]
    namespaces: [default]
