# The server validates the Pods of this namespace, but adds no constraints to them.
apiVersion: v1
kind: Namespace
metadata:
  name: tenant-acme
  labels:
    affinity.cozystack.io/enforce: deny
    affinity.cozystack.io/inject: "false"
---
# A Tenant is stored in the namespace of its parent. This one owns tenant-acme.
apiVersion: apps.cozystack.io/v1alpha1
kind: Tenant
metadata:
  name: acme
  namespace: tenant-root
spec:
  defaultAffinityClass: dc1
