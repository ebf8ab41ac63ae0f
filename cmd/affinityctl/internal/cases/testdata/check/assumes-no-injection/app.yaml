---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "a"}, "spec": {"nodeSelector": {"pool": "a"}}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "annotations": {"affinity.cozystack.io/class": "a"}}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}, "annotations": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}}
