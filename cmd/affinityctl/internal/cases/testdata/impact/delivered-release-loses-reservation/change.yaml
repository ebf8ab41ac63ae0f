---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general"}, "spec": {"nodeSelector": {"pool": "general"}, "exclusive": null}}
