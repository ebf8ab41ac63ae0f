apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: blue
spec:
  nodeSelector: {pool: blue}
  tolerations: [{key: pool, value: blue, effect: NoSchedule}]
  exclusive: {taints: [{key: pool, value: blue, effect: NoSchedule}], namespaces: [lab-*]}
