---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "gpu"}, "spec": {"nodeSelector": {"accelerator": "yes"}, "tolerations": [{"key": "nvidia.com/gpu", "operator": "Exists"}], "exclusive": {"taints": [{"key": "nvidia.com/gpu", "effect": "NoSchedule"}]}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g1", "labels": {"kubernetes.io/hostname": "g1", "disk": "ssd", "accelerator": "yes"}}, "spec": {"taints": [{"key": "nvidia.com/gpu", "effect": "NoSchedule", "value": "present"}]}, "status": {"allocatable": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1", "labels": {"kubernetes.io/hostname": "n1"}}, "spec": {"taints": []}, "status": {"allocatable": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"affinity.cozystack.io/enforce": "deny", "affinity.cozystack.io/inject": "true"}}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "uid": "uid-web", "annotations": {"affinity.cozystack.io/class": "fast"}}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "c", "image": "example.com/app:1"}]}}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "fast"}, "spec": {"nodeSelector": {"disk": "ssd"}, "tolerations": [{"key": "nvidia.com/gpu", "operator": "Exists"}]}}
