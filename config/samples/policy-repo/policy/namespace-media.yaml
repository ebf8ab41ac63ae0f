apiVersion: v1
kind: Namespace
metadata:
  name: media
  labels:
    affinity.cozystack.io/enforce: deny
    affinity.cozystack.io/inject: "true"
  annotations:
    affinity.cozystack.io/allowed-classes: blue,green
    affinity.cozystack.io/default-class: blue
