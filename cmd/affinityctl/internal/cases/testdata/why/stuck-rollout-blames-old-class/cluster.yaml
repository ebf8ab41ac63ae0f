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
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"affinity.cozystack.io/enforce": "warn", "affinity.cozystack.io/inject": "true"}, "annotations": {"affinity.cozystack.io/default-class": "a"}}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "uid": "web", "annotations": {"deployment.kubernetes.io/revision": "2"}}, "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}, "annotations": {"affinity.cozystack.io/class": "empty"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}, "status": {"replicas": 3, "updatedReplicas": 1}}
---
{"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web-1", "namespace": "shop", "uid": "web-1", "annotations": {"deployment.kubernetes.io/revision": "1"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "web", "controller": true}]}, "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}, "annotations": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}, "status": {"replicas": 2}}
---
{"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web-2", "namespace": "shop", "uid": "web-2", "annotations": {"deployment.kubernetes.io/revision": "2"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "web", "controller": true}]}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}, "annotations": {"affinity.cozystack.io/class": "empty"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}}}, "status": {"replicas": 1}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-1-x", "namespace": "shop", "uid": "web-1-x", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-1", "uid": "web-1", "controller": true}], "annotations": {"affinity.cozystack.io/injected": "{\"classes\": [\"a\"], \"nodeSelector\": {\"pool\": \"a\"}}"}, "labels": {"app": "web"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "nodeSelector": {"pool": "a"}, "nodeName": "a1"}, "status": {"phase": "Running"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-1-y", "namespace": "shop", "uid": "web-1-y", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-1", "uid": "web-1", "controller": true}], "annotations": {"affinity.cozystack.io/injected": "{\"classes\": [\"a\"], \"nodeSelector\": {\"pool\": \"a\"}}"}, "labels": {"app": "web"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "nodeSelector": {"pool": "a"}, "nodeName": "a1"}, "status": {"phase": "Running"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-2-x", "namespace": "shop", "uid": "web-2-x", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-2", "uid": "web-2", "controller": true}], "annotations": {"affinity.cozystack.io/class": "empty", "affinity.cozystack.io/injected": "{\"classes\": [\"empty\"], \"nodeSelector\": {\"pool\": \"empty\"}}"}, "labels": {"app": "web"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "nodeSelector": {"pool": "empty"}}, "status": {"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/2 nodes are available."}]}}
