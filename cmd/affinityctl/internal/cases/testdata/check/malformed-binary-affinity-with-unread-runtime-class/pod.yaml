---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "namespace": "ml", "annotations": {"affinity.cozystack.io/binary": "{"}}, "spec": {"runtimeClassName": "sandbox", "containers": [{"name": "main", "image": "example.com/app:1"}]}}
