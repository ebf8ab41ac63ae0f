---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a1", "labels": {"pool": "a"}}, "status": {"allocatable": {"cpu": "4", "pods": "20"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "b1", "labels": {"pool": "b"}}, "status": {"allocatable": {"cpu": "4", "pods": "20"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "a"}, "spec": {"nodeSelector": {"pool": "a"}}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"affinity.cozystack.io/enforce": "deny", "affinity.cozystack.io/inject": "true"}, "annotations": {"affinity.cozystack.io/allowed-classes": "a"}}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "uid": "web"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}, "annotations": {"affinity.cozystack.io/class": "a"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}, "status": {"replicas": 1, "updatedReplicas": 1}}
---
{"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web-1", "namespace": "shop", "uid": "web-1", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "web", "controller": true}]}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}, "annotations": {"affinity.cozystack.io/class": "a"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}, "status": {"replicas": 1}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-1-x", "namespace": "shop", "uid": "web-1-x", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-1", "uid": "web-1", "controller": true}], "annotations": {"affinity.cozystack.io/class": "a", "affinity.cozystack.io/injected": "{\"classes\": [\"a\"], \"nodeSelector\": {\"pool\": \"a\"}}"}, "labels": {"app": "web"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "nodeSelector": {"pool": "a"}, "nodeName": "a1"}, "status": {"phase": "Running"}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "one", "namespace": "shop", "uid": "one"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "one"}}, "template": {"metadata": {"labels": {"app": "one"}, "annotations": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}, "status": {}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "two", "namespace": "shop", "uid": "two"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "two"}}, "template": {"metadata": {"labels": {"app": "two"}, "annotations": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}, "status": {}}
