---
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "new", "namespace": "shop"}, "spec": {"containers": [{"name": "main", "image": "example.com/app:1"}]}}
