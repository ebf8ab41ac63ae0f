---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "ml"}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "gpu"}, "spec": {"nodeSelector": {"pool": "gpu"}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "tainted", "labels": {"pool": "gpu"}}, "spec": {"taints": [{"key": "dedicated", "effect": "NoSchedule"}]}, "status": {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "110"}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "cordoned", "labels": {"pool": "gpu"}}, "spec": {"taints": [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}]}, "status": {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "110"}}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "agent", "namespace": "ml", "uid": "uid-agent"}, "spec": {"nodeName": "tainted", "containers": [{"name": "main", "image": "example.com/app:1"}]}, "status": {"phase": "Running"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "static", "namespace": "ml", "uid": "uid-static", "annotations": {"kubernetes.io/config.mirror": "hash"}}, "spec": {"nodeName": "tainted", "containers": [{"name": "main", "image": "example.com/app:1"}]}, "status": {"phase": "Running"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "namespace": "ml", "uid": "uid-web"}, "spec": {"nodeName": "cordoned", "containers": [{"name": "main", "image": "example.com/app:1"}]}, "status": {"phase": "Running"}}
