---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "eu"}, "spec": {"nodeSelector": {"region": "eu"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "gpu"}, "spec": {"nodeSelector": {"accelerator": "yes"}, "tolerations": [{"key": "gpu", "operator": "Exists"}], "exclusive": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1", "labels": {"kubernetes.io/hostname": "n1", "region": "eu", "zone": "a"}}, "spec": {"taints": []}, "status": {"allocatable": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n2", "labels": {"kubernetes.io/hostname": "n2", "zone": "b", "disk": "ssd"}}, "spec": {"taints": []}, "status": {"allocatable": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g1", "labels": {"kubernetes.io/hostname": "g1", "region": "eu", "accelerator": "yes", "zone": "b", "disk": "ssd"}}, "spec": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}, "status": {"allocatable": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"affinity.cozystack.io/enforce": "deny", "affinity.cozystack.io/inject": "true"}, "annotations": {"affinity.cozystack.io/default-class": "eu", "affinity.cozystack.io/allowed-classes": "eu"}}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "uid": "uid-web"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "c", "image": "example.com/app:1"}], "nodeSelector": {"zone": "b"}}}}}
---
{"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web-abc", "namespace": "shop", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "uid-web", "controller": true}], "uid": "uid-web-abc"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "c", "image": "example.com/app:1"}], "nodeSelector": {"zone": "b"}}}}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-abc-0", "namespace": "shop", "labels": {"app": "web"}, "annotations": {"affinity.cozystack.io/injected": "{\"classes\": [\"eu\"], \"sources\": {\"eu\": \"default\"}, \"nodeSelector\": {\"region\": \"eu\"}}"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-abc", "uid": "uid-web-abc", "controller": true}]}, "spec": {"containers": [{"name": "c", "image": "example.com/app:1"}], "nodeSelector": {"zone": "b", "region": "eu"}}, "status": {"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "lastTransitionTime": "2026-01-01T00:00:00Z", "message": "0/3 nodes are available: 1 node(s) had untolerated taint(s), 2 node(s) didn't match Pod's node affinity/selector."}]}}
