# The namespaces are no longer governed, so audit prints the commands that adopt them again.
apiVersion: v1
kind: Namespace
metadata:
  name: quota
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: v1
kind: Namespace
metadata:
  name: volumes
  annotations: {affinity.cozystack.io/default-class: a}
