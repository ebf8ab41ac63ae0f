apiVersion: v1
kind: Node
metadata:
  name: gpu-1
  labels: {node.kubernetes.io/gpu: "true"}
spec:
  taints: [{key: gpu, effect: NoSchedule}]
