---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general", "annotations": {"affinity.cozystack.io/is-default-class": "true"}, "uid": "AffinityClass-general"}, "spec": {"nodeSelector": {"pool": "general"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "cards", "uid": "AffinityClass-cards"}, "spec": {"nodeSelector": {"pool": "cards"}, "tolerations": [{"key": "dedicated", "value": "cards", "effect": "NoSchedule"}], "exclusive": {"taints": [{"key": "dedicated", "value": "cards", "effect": "NoSchedule"}], "namespaces": ["pay"]}}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "uid": "Namespace-shop", "labels": {"affinity.cozystack.io/enforce": "deny", "affinity.cozystack.io/inject": "false"}}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "pay", "annotations": {"affinity.cozystack.io/default-class": "cards"}, "uid": "Namespace-pay"}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g1", "labels": {"kubernetes.io/hostname": "g1", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64", "pool": "general", "topology.kubernetes.io/zone": "z1"}, "uid": "Node-g1"}, "spec": {"taints": []}, "status": {"allocatable": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "capacity": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g2", "labels": {"kubernetes.io/hostname": "g2", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64", "pool": "general", "topology.kubernetes.io/zone": "z1"}, "uid": "Node-g2"}, "spec": {"taints": []}, "status": {"allocatable": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "capacity": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g3", "labels": {"kubernetes.io/hostname": "g3", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64", "pool": "general", "topology.kubernetes.io/zone": "z1"}, "uid": "Node-g3"}, "spec": {"taints": []}, "status": {"allocatable": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "capacity": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "c1", "labels": {"kubernetes.io/hostname": "c1", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64", "pool": "cards", "topology.kubernetes.io/zone": "z1"}, "uid": "Node-c1"}, "spec": {"taints": [{"key": "dedicated", "value": "cards", "effect": "NoSchedule"}]}, "status": {"allocatable": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "capacity": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "c2", "labels": {"kubernetes.io/hostname": "c2", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64", "pool": "cards", "topology.kubernetes.io/zone": "z1"}, "uid": "Node-c2"}, "spec": {"taints": [{"key": "dedicated", "value": "cards", "effect": "NoSchedule"}]}, "status": {"allocatable": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "capacity": {"cpu": "4", "memory": "16Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
