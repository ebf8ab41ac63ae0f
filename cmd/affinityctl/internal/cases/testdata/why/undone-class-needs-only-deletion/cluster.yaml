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
{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data", "namespace": "shop", "uid": "data", "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}, "spec": {"volumeName": "disk"}, "status": {"phase": "Bound"}}
---
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": {"local": {"path": "/data"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "pool", "operator": "In", "values": ["a"]}]}]}}}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"affinity.cozystack.io/enforce": "warn", "affinity.cozystack.io/inject": "true"}, "annotations": {}}}
---
{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "namespace": "shop", "uid": "db"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "db"}}, "template": {"metadata": {"labels": {"app": "db"}, "annotations": {"affinity.cozystack.io/class": "a"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}}, "status": {"replicas": 1, "updateRevision": "1"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db-0", "namespace": "shop", "uid": "db-0", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db", "controller": true}], "annotations": {"affinity.cozystack.io/class": "b", "affinity.cozystack.io/injected": "{\"classes\": [\"b\"], \"nodeSelector\": {\"pool\": \"b\"}}"}, "labels": {"app": "db", "controller-revision-hash": "2"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}], "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}], "nodeSelector": {"pool": "b"}}, "status": {"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/2 nodes are available."}]}}
