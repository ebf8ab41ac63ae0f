# The class of the README, without its toleration.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: arm64}
spec:
  nodeSelector: {kubernetes.io/arch: arm64}
