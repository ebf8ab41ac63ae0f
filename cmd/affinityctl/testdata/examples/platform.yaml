_cluster:
  cluster-domain: cozy.local
_namespace:
  host: acme.example
