apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {zone: a}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false"}
