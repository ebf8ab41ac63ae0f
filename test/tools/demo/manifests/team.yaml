# A governed namespace whose Pods are placed in dc1 unless they name another class.
apiVersion: v1
kind: Namespace
metadata:
  name: team
  labels:
    affinity.cozystack.io/enforce: deny
    affinity.cozystack.io/inject: "true"
  annotations:
    affinity.cozystack.io/default-class: dc1
---
# Resource requests for containers that set none.
apiVersion: v1
kind: LimitRange
metadata:
  name: defaults
  namespace: team
spec:
  limits:
    - type: Container
      defaultRequest: {cpu: 500m, memory: 512Mi}
