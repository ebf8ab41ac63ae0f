---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "gpu"}, "spec": {"scalesFromZero": true, "nodeSelector": {"karpenter.sh/nodepool": "gup"}}}
