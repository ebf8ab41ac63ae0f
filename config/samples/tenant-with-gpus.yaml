# The namespace research stays in the EU, and may use the GPU nodes there. The namespace ml may use
# all GPU nodes, as in reserved-gpus.yaml.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: eu
spec:
  description: Nodes in the EU
  nodeSelector:
    topology.kubernetes.io/region: eu
---
# The part of the GPU pool that is in the EU. This class reserves nothing itself.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: eu-gpu
spec:
  description: Nodes with GPUs in the EU
  nodeSelector:
    topology.kubernetes.io/region: eu
    node.kubernetes.io/gpu: "true"
  tolerations:
    - {key: gpu, operator: Exists, effect: NoSchedule}
---
apiVersion: v1
kind: Namespace
metadata:
  name: research
  labels:
    affinity.cozystack.io/enforce: deny
    affinity.cozystack.io/inject: "true"
  annotations:
    # Do not add gpu to this list. That would also allow the GPU nodes outside the EU.
    affinity.cozystack.io/allowed-classes: eu,eu-gpu
    affinity.cozystack.io/default-class: eu
---
apiVersion: v1
kind: Namespace
metadata:
  name: ml
---
# If you already have a class that reserves the pool, add research to its namespaces instead.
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
    namespaces: [ml, research]
