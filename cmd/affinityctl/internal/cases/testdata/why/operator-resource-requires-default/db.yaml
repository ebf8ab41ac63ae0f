# A new database of an operator.
---
{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": {"name": "db", "namespace": "shop"}, "spec": {"instances": 1, "storage": {"size": "1Gi"}}}
