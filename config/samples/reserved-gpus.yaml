# Only the namespace ml may use the GPU nodes. Its workloads ask for them by naming the class gpu.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: gpu
spec:
  description: Nodes with GPUs
  nodeSelector:
    node.kubernetes.io/gpu: "true"
  tolerations:
    - {key: gpu, operator: Exists, effect: NoSchedule}
  exclusive:
    # You must put these taints on the nodes yourself.
    taints:
      - {key: gpu, effect: NoSchedule}
    namespaces: [ml]
