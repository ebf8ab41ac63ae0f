apiVersion: grafana.integreatly.org/v1beta1
kind: Grafana
metadata:
  name: example
  namespace: shop
spec:
  deployment:
    spec:
      template:
        spec:
          nodeSelector: {topology.kubernetes.io/zone: dc1}
