apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {pool: gpu}
  tolerations: [{key: gpu, operator: Exists}]
  exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: [kept]}
