# Installs everything without Helm: kubectl apply --server-side -k config/default
# The sibling directories are the chart, rendered with its default values.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - ../crd
  - ../rbac
  - ../readers
  - ../certmanager
  - ../server
  - ../policy
  - ../webhook
