# The class selects the GPU nodes, tolerates their taint, and reserves them.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: gpu
spec:
  description: Reserved GPU nodes
  nodeSelector:
    node.kubernetes.io/gpu: "true"
  tolerations:
    - {key: gpu, operator: Exists, effect: NoSchedule}
  exclusive:
    taints:
      - {key: gpu, effect: NoSchedule}
---
# Only an allow-list grants an exclusive class.
apiVersion: v1
kind: Namespace
metadata:
  name: ml
  labels:
    affinity.cozystack.io/enforce: deny
    affinity.cozystack.io/inject: "true"
  annotations:
    affinity.cozystack.io/allowed-classes: gpu
    affinity.cozystack.io/default-class: gpu
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: train
  namespace: ml
spec:
  strategy: {type: Recreate} # there is no second GPU for a rolling update
  selector:
    matchLabels: {app: train}
  template:
    metadata:
      labels: {app: train}
    spec:
      containers:
        - name: train
          image: example.com/train:1
          resources:
            limits: {nvidia.com/gpu: 1, cpu: "8", memory: 32Gi}
