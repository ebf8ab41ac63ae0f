---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "spot"}, "spec": {"scalesFromZero": true, "nodeSelector": {"karpenter.sh/nodepool": "sopt"}}}
