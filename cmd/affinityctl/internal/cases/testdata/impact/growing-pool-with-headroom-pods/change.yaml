---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "old"}, "spec": {"scalesFromZero": true, "nodeSelector": {"karpenter.sh/nodepool": "spot"}}}
