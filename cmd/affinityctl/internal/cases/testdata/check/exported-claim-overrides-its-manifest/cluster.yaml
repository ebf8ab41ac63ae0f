# The claim is bound inside the default.
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general", "annotations": {"affinity.cozystack.io/is-default-class": "true"}}, "spec": {"nodeSelector": {"pool": "general"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "spot"}, "spec": {"nodeSelector": {"pool": "spot"}}}
---
{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "files", "namespace": "shop"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "volumeName": "pv-files", "storageClassName": "late"}, "status": {"phase": "Bound"}}
---
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pv-files"}, "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/disk"}, "claimRef": {"namespace": "shop", "name": "files"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "pool", "operator": "In", "values": ["general"]}]}]}}}, "status": {"phase": "Bound"}}
