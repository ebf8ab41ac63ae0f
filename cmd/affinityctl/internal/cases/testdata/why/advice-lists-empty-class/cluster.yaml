---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a1", "labels": {"pool": "a"}}, "status": {"allocatable": {"cpu": "4", "pods": "20"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "b1", "labels": {"pool": "b"}}, "status": {"allocatable": {"cpu": "4", "pods": "20"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "a"}, "spec": {"nodeSelector": {"pool": "a"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "b"}, "spec": {"nodeSelector": {"pool": "b"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "empty"}, "spec": {"nodeSelector": {"pool": "empty"}}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"affinity.cozystack.io/enforce": "warn", "affinity.cozystack.io/inject": "true"}, "annotations": {}}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "namespace": "shop", "uid": "web", "annotations": {"affinity.cozystack.io/class": "nothing"}, "labels": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "nodeName": "a1"}, "status": {"phase": "Running"}}
