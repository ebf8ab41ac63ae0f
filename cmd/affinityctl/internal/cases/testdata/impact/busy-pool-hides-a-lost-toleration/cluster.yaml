---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "etl"}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "batch"}, "spec": {"tolerations": [{"key": "dedicated", "value": "batch", "effect": "NoSchedule"}], "nodeSelector": {"karpenter.sh/nodepool": "batch"}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "batch-1", "labels": {"karpenter.sh/nodepool": "batch", "kubernetes.io/hostname": "batch-1", "kubernetes.io/os": "linux"}}, "status": {"allocatable": {"cpu": "4", "memory": "16Gi", "pods": "58"}, "capacity": {"cpu": "4", "memory": "16Gi", "pods": "58"}, "conditions": [{"type": "Ready", "status": "True"}]}, "spec": {"taints": [{"key": "dedicated", "value": "batch", "effect": "NoSchedule"}]}}
---
{"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "nightly", "namespace": "etl", "labels": {"app.kubernetes.io/name": "nightly"}, "annotations": {"affinity.cozystack.io/class": "batch"}}, "spec": {"schedule": "0 3 29 2 *", "concurrencyPolicy": "Forbid", "jobTemplate": {"spec": {"template": {"metadata": {"labels": {"app.kubernetes.io/name": "nightly"}, "annotations": {"checksum/config": "1"}}, "spec": {"containers": [{"name": "nightly", "image": "registry.example/nightly:1", "resources": {"requests": {"cpu": "2", "memory": "128Mi"}}, "ports": []}], "restartPolicy": "OnFailure"}}}}}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "hog", "namespace": "etl"}, "spec": {"nodeName": "batch-1", "tolerations": [{"key": "dedicated", "value": "batch", "effect": "NoSchedule"}], "containers": [{"name": "hog", "image": "registry.example/hog:1", "resources": {"requests": {"cpu": "3", "memory": "64Mi"}}}]}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
