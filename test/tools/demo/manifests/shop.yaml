# A governed namespace. The label makes the API server call the webhook for its Pods.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels:
    affinity.cozystack.io/enforce: deny
---
# Resource requests for containers that set none.
apiVersion: v1
kind: LimitRange
metadata:
  name: defaults
  namespace: shop
spec:
  limits:
    - type: Container
      defaultRequest: {cpu: 500m, memory: 512Mi}
