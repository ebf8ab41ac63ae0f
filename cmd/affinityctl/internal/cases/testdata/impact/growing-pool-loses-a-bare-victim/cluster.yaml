---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a1", "labels": {"pool": "a"}}, "status": {"allocatable": {"cpu": "4", "pods": "20"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "b1", "labels": {"pool": "b"}}, "status": {"allocatable": {"cpu": "4", "pods": "20"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "a"}, "spec": {"scalesFromZero": true, "nodeSelector": {"pool": "a"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "b"}, "spec": {"scalesFromZero": true, "nodeSelector": {"pool": "b"}}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"affinity.cozystack.io/enforce": "warn", "affinity.cozystack.io/inject": "true"}, "annotations": {}}}
---
{"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "low"}, "value": -10}
---
{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "namespace": "shop", "uid": "db"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "db"}}, "template": {"metadata": {"labels": {"app": "db"}, "annotations": {"affinity.cozystack.io/class": "a"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "4"}}}]}}}, "status": {"replicas": 1}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db-0", "namespace": "shop", "uid": "db-0", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db", "controller": true}], "annotations": {"affinity.cozystack.io/class": "a", "affinity.cozystack.io/injected": "{\"classes\": [\"a\"], \"nodeSelector\": {\"pool\": \"a\"}}"}, "labels": {"app": "db"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "4"}}}], "nodeSelector": {"pool": "a"}, "nodeName": "a1"}, "status": {"phase": "Running"}}
---
{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "headroom", "namespace": "shop", "uid": "headroom"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "headroom"}}, "template": {"metadata": {"labels": {"app": "headroom"}, "annotations": {"affinity.cozystack.io/class": "b"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "2"}}}], "priority": -10, "priorityClassName": "low"}}}, "status": {"replicas": 1}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "headroom-0", "namespace": "shop", "uid": "headroom-0", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "headroom", "uid": "headroom", "controller": true}], "annotations": {"affinity.cozystack.io/class": "b", "affinity.cozystack.io/injected": "{\"classes\": [\"b\"], \"nodeSelector\": {\"pool\": \"b\"}}"}, "labels": {"app": "headroom"}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "2"}}}], "priority": -10, "priorityClassName": "low", "nodeSelector": {"pool": "b"}, "nodeName": "b1"}, "status": {"phase": "Running"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "notebook", "namespace": "shop", "uid": "notebook", "annotations": {"affinity.cozystack.io/class": "b", "affinity.cozystack.io/injected": "{\"classes\": [\"b\"], \"nodeSelector\": {\"pool\": \"b\"}}"}, "labels": {}}, "spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "2"}}}], "priority": -10, "priorityClassName": "low", "nodeSelector": {"pool": "b"}, "nodeName": "b1"}, "status": {"phase": "Running"}}
