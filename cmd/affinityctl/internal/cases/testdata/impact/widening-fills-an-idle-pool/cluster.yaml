---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "etl"}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general"}, "spec": {"nodeSelector": {"karpenter.sh/nodepool": "general"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "batch"}, "spec": {"nodeSelector": {"karpenter.sh/nodepool": "batch"}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "general-1", "labels": {"karpenter.sh/nodepool": "general", "kubernetes.io/hostname": "general-1", "kubernetes.io/os": "linux"}}, "status": {"allocatable": {"cpu": "4", "memory": "16Gi", "pods": "58"}, "capacity": {"cpu": "4", "memory": "16Gi", "pods": "58"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "batch-1", "labels": {"karpenter.sh/nodepool": "batch", "kubernetes.io/hostname": "batch-1", "kubernetes.io/os": "linux"}}, "status": {"allocatable": {"cpu": "4", "memory": "16Gi", "pods": "58"}, "capacity": {"cpu": "4", "memory": "16Gi", "pods": "58"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "labels": {"app.kubernetes.io/name": "web"}, "annotations": {"affinity.cozystack.io/class": "general"}, "uid": "web"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app.kubernetes.io/name": "web"}}, "strategy": {}, "template": {"metadata": {"labels": {"app.kubernetes.io/name": "web"}, "annotations": {"checksum/config": "1"}}, "spec": {"containers": [{"name": "web", "image": "registry.example/web:1", "resources": {"requests": {"cpu": "1500m", "memory": "128Mi"}}, "ports": []}]}}}, "status": {"replicas": 1, "readyReplicas": 1, "availableReplicas": 1, "updatedReplicas": 1}}
---
{"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web-1", "namespace": "shop", "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "controller": true, "name": "web", "uid": "web"}], "uid": "web-1"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app.kubernetes.io/name": "web"}}, "template": {"metadata": {"labels": {"app.kubernetes.io/name": "web"}, "annotations": {"checksum/config": "1"}}, "spec": {"containers": [{"name": "web", "image": "registry.example/web:1", "resources": {"requests": {"cpu": "1500m", "memory": "128Mi"}}, "ports": []}]}}}, "status": {"replicas": 1, "readyReplicas": 1, "availableReplicas": 1, "updatedReplicas": 1}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-1-0", "namespace": "shop", "labels": {"app.kubernetes.io/name": "web"}, "annotations": {"checksum/config": "1", "affinity.cozystack.io/injected": "{\"classes\": [\"general\"], \"nodeSelector\": {\"karpenter.sh/nodepool\": \"general\"}}"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "controller": true, "name": "web-1", "uid": "web-1"}]}, "spec": {"containers": [{"name": "web", "image": "registry.example/web:1", "resources": {"requests": {"cpu": "1500m", "memory": "128Mi"}}, "ports": []}], "nodeName": "general-1", "nodeSelector": {"karpenter.sh/nodepool": "general"}}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "nightly", "namespace": "etl", "labels": {"app.kubernetes.io/name": "nightly"}, "annotations": {"affinity.cozystack.io/class": "batch"}}, "spec": {"schedule": "0 3 29 2 *", "concurrencyPolicy": "Forbid", "jobTemplate": {"spec": {"template": {"metadata": {"labels": {"app.kubernetes.io/name": "nightly"}, "annotations": {"checksum/config": "1"}}, "spec": {"containers": [{"name": "nightly", "image": "registry.example/nightly:1", "resources": {"requests": {"cpu": "3", "memory": "128Mi"}}, "ports": []}], "restartPolicy": "OnFailure"}}}}}}
