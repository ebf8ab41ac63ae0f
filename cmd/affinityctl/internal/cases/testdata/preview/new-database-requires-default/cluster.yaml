# The node of the default is too small for the database.
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general", "annotations": {"affinity.cozystack.io/is-default-class": "true"}}, "spec": {"nodeSelector": {"pool": "general"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "spot"}, "spec": {"nodeSelector": {"pool": "spot"}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g1", "labels": {"kubernetes.io/hostname": "g1", "pool": "general", "topology.kubernetes.io/zone": "a"}}, "status": {"allocatable": {"cpu": "2", "memory": "32Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "s1", "labels": {"kubernetes.io/hostname": "s1", "pool": "spot", "topology.kubernetes.io/zone": "a"}}, "status": {"allocatable": {"cpu": "16", "memory": "32Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "late", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}, "provisioner": "example.com/disk", "volumeBindingMode": "WaitForFirstConsumer"}
---
{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "immediate"}, "provisioner": "example.com/disk", "volumeBindingMode": "Immediate"}
---
{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "other", "namespace": "shop"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "volumeName": "pv-other", "storageClassName": "late"}, "status": {"phase": "Bound"}}
---
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pv-other"}, "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/disk"}, "claimRef": {"namespace": "shop", "name": "other"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["s1"]}]}]}}}, "status": {"phase": "Bound"}}
