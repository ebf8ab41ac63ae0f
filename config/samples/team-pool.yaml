# Only the namespace reports may use the batch pool. docs/guides/classes.md makes this class its default.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: batch
spec:
  description: The pool of the reports team
  nodeSelector:
    pool: batch
  # To share the pool with all namespaces, replace this with a toleration for the taint.
  exclusive:
    # Select the pool by one label, and give it a taint that no other pool has.
    taints:
      - {key: batch, effect: NoSchedule}
    namespaces: [reports]
