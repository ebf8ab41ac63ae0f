apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: east}
spec: {nodeSelector: {zone: east}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: east}
