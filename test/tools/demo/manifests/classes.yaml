# classes.yaml
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: standard
  annotations: {affinity.cozystack.io/is-default-class: "true"}
spec:
  nodeSelector: {pool: standard}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: fast
spec:
  nodeSelector: {pool: fast}
  exclusive:
    taints: [{key: dedicated, value: fast, effect: NoSchedule}]
    namespaces: [orders]
