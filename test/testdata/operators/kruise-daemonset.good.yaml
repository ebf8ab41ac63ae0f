apiVersion: apps.kruise.io/v1alpha1
kind: DaemonSet
metadata:
  name: example
  namespace: shop
spec:
  template:
    metadata: {}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc1}
