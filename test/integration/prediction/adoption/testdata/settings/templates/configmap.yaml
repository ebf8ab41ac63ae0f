# Stands in for a custom resource whose operator creates Pods without owner references.
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
