# The namespaces ml and research may use the GPU nodes. docs/guides/tenants.md restricts research to
# the classes eu and eu-gpu, so that it can use only those in the EU.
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
# If you already have a class that reserves the pool, add research to its namespaces instead.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: gpu
spec:
  description: Nodes with GPUs
  nodeSelector:
    node.kubernetes.io/gpu: "true"
  exclusive:
    # The nodes must have these taints. If other teams' Pods tolerate one, each node needs its label when it joins.
    taints:
      - {key: gpu, effect: NoSchedule}
    namespaces: [ml, research]
