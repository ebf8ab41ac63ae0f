# The Pods of the namespace reports run in the batch pool, and no other namespace may use that pool.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: batch
spec:
  description: The pool of the reports team
  nodeSelector:
    pool: batch
  tolerations:
    - {key: batch, operator: Exists, effect: NoSchedule}
  # Leave this out to share the pool with other namespaces.
  exclusive:
    taints:
      - {key: batch, effect: NoSchedule}
    namespaces: [reports]
---
apiVersion: v1
kind: Namespace
metadata:
  name: reports
  annotations:
    affinity.cozystack.io/default-class: batch
