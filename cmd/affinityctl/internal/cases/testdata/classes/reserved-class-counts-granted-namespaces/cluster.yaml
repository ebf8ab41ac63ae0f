---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "ml"}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "preview-1"}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "gpu-0", "labels": {"pool": "gpu"}}, "spec": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}, "status": {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "110"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "gpu"}, "spec": {"nodeSelector": {"pool": "gpu"}, "tolerations": [{"key": "gpu", "operator": "Exists"}], "exclusive": {"taints": [{"key": "gpu", "effect": "NoSchedule"}], "namespaces": ["ml", "preview-*"]}}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "train", "namespace": "ml"}, "spec": {"nodeName": "gpu-0", "containers": [{"name": "main", "image": "example.com/app:1"}]}, "status": {"phase": "Running"}}
