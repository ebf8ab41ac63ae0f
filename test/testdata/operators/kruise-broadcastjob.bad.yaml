# denied: spec.template.spec.nodeSelector
apiVersion: apps.kruise.io/v1alpha1
kind: BroadcastJob
metadata:
  name: example
  namespace: shop
spec:
  template:
    metadata: {}
    spec:
      affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1]}]}}]}}
