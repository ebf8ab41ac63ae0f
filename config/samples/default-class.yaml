# The general pool is the default for Pods that name no class, in namespaces without a default of their own.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: general
  annotations:
    affinity.cozystack.io/is-default-class: "true"
spec:
  description: General-purpose nodes
  nodeSelector:
    pool: general
