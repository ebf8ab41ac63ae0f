# The default StorageClass waits for the Pod.
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "general", "annotations": {"affinity.cozystack.io/is-default-class": "true"}}, "spec": {"nodeSelector": {"pool": "general"}}}
---
{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "spot"}, "spec": {"nodeSelector": {"pool": "spot"}}}
---
{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "late", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}, "provisioner": "example.com/disk", "volumeBindingMode": "WaitForFirstConsumer"}
---
{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "immediate"}, "provisioner": "example.com/disk", "volumeBindingMode": "Immediate"}
