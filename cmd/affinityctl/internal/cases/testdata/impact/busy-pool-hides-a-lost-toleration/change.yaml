---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "batch"}, "spec": {"tolerations": [], "nodeSelector": {"karpenter.sh/nodepool": "batch"}}}
