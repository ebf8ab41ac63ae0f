# Every Pod of the namespace clinic runs in the EU. A Pod that could run elsewhere is denied.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: eu
spec:
  description: Nodes in the EU
  nodeSelector:
    topology.kubernetes.io/region: eu
---
apiVersion: v1
kind: Namespace
metadata:
  name: clinic
  labels:
    affinity.cozystack.io/enforce: deny
    affinity.cozystack.io/inject: "true"
  annotations:
    affinity.cozystack.io/allowed-classes: eu
    affinity.cozystack.io/default-class: eu
