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
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "driver", "namespace": "shop", "uid": "driver", "annotations": {"affinity.cozystack.io/class": "a", "affinity.cozystack.io/injected": "{\"classes\": [\"a\"], \"nodeSelector\": {\"pool\": \"a\"}}"}, "labels": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "nodeSelector": {"pool": "a"}, "nodeName": "a1"}, "status": {"phase": "Running"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "good", "namespace": "shop", "uid": "good", "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "driver", "uid": "driver", "controller": true}], "annotations": {"affinity.cozystack.io/injected": "{\"classes\": [\"a\"], \"nodeSelector\": {\"pool\": \"a\"}}"}, "labels": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "nodeSelector": {"pool": "a"}, "nodeName": "a1"}, "status": {"phase": "Running"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "other", "namespace": "shop", "uid": "other", "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "driver", "uid": "driver", "controller": true}], "annotations": {}, "labels": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "nodeSelector": {"pool": "b"}, "nodeName": "b1"}, "status": {"phase": "Running"}}
