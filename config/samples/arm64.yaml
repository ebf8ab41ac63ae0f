# The taint keeps amd64 images off the arm64 nodes. A workload with an arm64 image names this class.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: arm64
spec:
  description: Nodes with arm64 processors
  nodeSelector:
    kubernetes.io/arch: arm64
  tolerations:
    - {key: arch, value: arm64, effect: NoSchedule}
