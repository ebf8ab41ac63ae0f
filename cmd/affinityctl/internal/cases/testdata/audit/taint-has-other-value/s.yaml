---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "gpu"}, "spec": {"nodeSelector": {"accelerator": "yes"}, "tolerations": [{"key": "nvidia.com/gpu", "operator": "Exists"}], "exclusive": {"taints": [{"key": "nvidia.com/gpu", "effect": "NoSchedule", "value": "ml"}]}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g1", "labels": {"kubernetes.io/hostname": "g1", "accelerator": "yes"}}, "spec": {"taints": [{"key": "nvidia.com/gpu", "effect": "NoSchedule", "value": "present"}]}, "status": {"allocatable": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1", "labels": {"kubernetes.io/hostname": "n1"}}, "spec": {"taints": []}, "status": {"allocatable": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"affinity.cozystack.io/enforce": "deny", "affinity.cozystack.io/inject": "true"}}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "uid": "uid-web"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "c", "image": "example.com/app:1"}]}}}}
---
{"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web-abc", "namespace": "shop", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "uid-web", "controller": true}], "uid": "uid-web-abc"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "c", "image": "example.com/app:1"}]}}}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-abc-0", "namespace": "shop", "labels": {"app": "web"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-abc", "uid": "uid-web-abc", "controller": true}]}, "spec": {"containers": [{"name": "c", "image": "example.com/app:1"}], "nodeName": "g1"}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
