# The class of the README, with a misspelled label value.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {node.kubernetes.io/gpu: "ture"}
  exclusive:
    taints: [{key: gpu, effect: NoSchedule}]
    namespaces: [ml]
