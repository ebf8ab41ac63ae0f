---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general"}, "spec": {"nodeSelector": {"karpenter.sh/nodepool": "general", "kubernetes.io/os": "linux"}}}
