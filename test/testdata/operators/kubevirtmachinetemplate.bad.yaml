# denied: spec.template.spec.virtualMachineTemplate.spec.template.spec.nodeSelector
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1
kind: KubevirtMachineTemplate
metadata:
  name: example
  namespace: shop
spec:
  template:
    spec:
      virtualMachineTemplate:
        spec:
          template:
            spec:
              domain: {devices: {}}
