{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g1", "creationTimestamp": "2025-03-01T08:00:00Z", "labels": {"kubernetes.io/hostname": "g1", "kubernetes.io/arch": "amd64", "kubernetes.io/os": "linux", "pool": "general"}}, "spec": {"taints": []}, "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general", "annotations": {}}, "spec": {"nodeSelector": {"pool": "general"}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "i1", "creationTimestamp": "2025-03-01T08:00:00Z", "labels": {"kubernetes.io/hostname": "i1", "kubernetes.io/arch": "amd64", "kubernetes.io/os": "linux", "pool": "infra", "disk": "ssd"}}, "spec": {"taints": [{"key": "infra", "effect": "NoExecute", "value": "r"}]}, "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "ssd", "annotations": {}}, "spec": {"nodeSelector": {"disk": "ssd"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "infra", "annotations": {}}, "spec": {"nodeSelector": {"pool": "infra"}, "tolerations": [{"key": "infra", "effect": "NoExecute", "value": "r"}], "exclusive": {"taints": [{"key": "infra", "effect": "NoExecute", "value": "r"}], "namespaces": ["other"]}}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "app", "labels": {}, "annotations": {}}}
---
{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "s", "namespace": "app", "uid": "us", "annotations": {"affinity.cozystack.io/class": "ssd"}}, "spec": {"selector": {"matchLabels": {"app": "s"}}, "template": {"metadata": {"labels": {"app": "s"}}, "spec": {"containers": [{"name": "c", "image": "i", "resources": {"requests": {"cpu": "500m"}}}]}}, "replicas": 1}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "s-0", "namespace": "app", "uid": "ps-0", "creationTimestamp": "2025-03-01T08:00:00Z", "annotations": {"affinity.cozystack.io/injected": "{\"classes\": [\"ssd\"], \"nodeSelector\": {\"disk\": \"ssd\"}}"}, "labels": {"app": "s"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "s", "uid": "us", "controller": true}]}, "spec": {"containers": [{"name": "c", "image": "i", "resources": {"requests": {"cpu": "500m"}}}], "nodeSelector": {"disk": "ssd"}}, "status": {"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/3 nodes are available", "lastTransitionTime": "2025-03-01T08:00:00Z"}]}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "idle", "namespace": "other", "uid": "pidle", "creationTimestamp": "2025-03-01T08:00:00Z", "annotations": {}, "labels": {}}, "spec": {"containers": [{"name": "c", "image": "i", "resources": {"requests": {"cpu": "500m"}}}], "nodeSelector": {"pool": "general"}, "nodeName": "g1"}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "other", "labels": {}, "annotations": {}}}
