---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general"}, "spec": {"scalesFromZero": true, "nodeSelector": {"karpenter.sh/nodepool": "genral"}}}
