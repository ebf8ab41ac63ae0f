# The volume of db-0 is inside the default. That of db-1 and a retained one are outside.
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general", "annotations": {"affinity.cozystack.io/is-default-class": "true"}}, "spec": {"nodeSelector": {"pool": "general"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "spot"}, "spec": {"nodeSelector": {"pool": "spot"}}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g1", "labels": {"kubernetes.io/hostname": "g1", "pool": "general", "topology.kubernetes.io/zone": "a"}}, "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "g2", "labels": {"kubernetes.io/hostname": "g2", "pool": "general", "topology.kubernetes.io/zone": "a"}}, "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "s1", "labels": {"kubernetes.io/hostname": "s1", "pool": "spot", "topology.kubernetes.io/zone": "a"}}, "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "late", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}, "provisioner": "example.com/disk", "volumeBindingMode": "WaitForFirstConsumer"}
---
{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data-db-0", "namespace": "shop"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "volumeName": "pv-data-db-0", "storageClassName": "late"}, "status": {"phase": "Bound"}}
---
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pv-data-db-0"}, "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/disk"}, "claimRef": {"namespace": "shop", "name": "data-db-0"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["g1"]}]}]}}}, "status": {"phase": "Bound"}}
---
{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data-db-1", "namespace": "shop"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "volumeName": "pv-data-db-1", "storageClassName": "late"}, "status": {"phase": "Bound"}}
---
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pv-data-db-1"}, "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/disk"}, "claimRef": {"namespace": "shop", "name": "data-db-1"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["s1"]}]}]}}}, "status": {"phase": "Bound"}}
---
{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data-db-2", "namespace": "shop"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "volumeName": "pv-data-db-2", "storageClassName": "late"}, "status": {"phase": "Bound"}}
---
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pv-data-db-2"}, "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/disk"}, "claimRef": {"namespace": "shop", "name": "data-db-2"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["s1"]}]}]}}}, "status": {"phase": "Bound"}}
---
{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "namespace": "shop", "uid": "db", "generation": 1}, "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "db"}}, "template": {"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [{"name": "main", "image": "app:1", "resources": {"requests": {"cpu": "1"}}}]}}, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]}, "status": {"observedGeneration": 1, "replicas": 2, "readyReplicas": 2, "availableReplicas": 2, "updatedReplicas": 2, "currentRevision": "db-r1", "updateRevision": "db-r1"}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db-0", "namespace": "shop", "uid": "db-0", "generateName": "db-", "labels": {"app": "db", "controller-revision-hash": "db-r1", "statefulset.kubernetes.io/pod-name": "db-0"}, "annotations": {"affinity.cozystack.io/injected": "{\"classes\":[\"general\"],\"nodeSelector\":{\"pool\":\"general\"},\"sources\":{\"general\":\"default\"}}"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db", "controller": true}]}, "spec": {"containers": [{"name": "main", "image": "app:1", "resources": {"requests": {"cpu": "1"}}}], "nodeName": "g1", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-0"}}], "nodeSelector": {"pool": "general"}}, "status": {"phase": "Running", "conditions": [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": "True"}]}}
---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db-1", "namespace": "shop", "uid": "db-1", "generateName": "db-", "labels": {"app": "db", "controller-revision-hash": "db-r1", "statefulset.kubernetes.io/pod-name": "db-1"}, "annotations": {"affinity.cozystack.io/injected": "{\"classes\":[],\"sources\":{},\"preferred\":[{\"weight\":100,\"preference\":{\"matchExpressions\":[{\"key\":\"pool\",\"operator\":\"In\",\"values\":[\"general\"]}]}}]}"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db", "controller": true}]}, "spec": {"containers": [{"name": "main", "image": "app:1", "resources": {"requests": {"cpu": "1"}}}], "nodeName": "s1", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-1"}}], "affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": {"matchExpressions": [{"key": "pool", "operator": "In", "values": ["general"]}]}}]}}}, "status": {"phase": "Running", "conditions": [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": "True"}]}}
