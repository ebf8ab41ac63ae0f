apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: batch
spec:
  description: The pool of the reports team
  nodeSelectorTerms:
    - matchExpressions:
        - {key: pool, operator: In, values: [batch, batch-large]}
  tolerations:
    - {key: batch, operator: Exists, effect: NoSchedule}
  exclusive:
    taints:
      - {key: batch, effect: NoSchedule}
    namespaces: [reports]
