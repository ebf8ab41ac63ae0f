---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "a", "annotations": {"affinity.cozystack.io/is-default-class": "true"}}, "spec": {"nodeSelector": {"pool": "a"}}}
