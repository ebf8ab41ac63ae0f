# denied: spec.deployment.nodeSelector
apiVersion: controlplane.cluster.x-k8s.io/v1alpha1
kind: KamajiControlPlane
metadata:
  name: example
  namespace: shop
spec:
  replicas: 2
