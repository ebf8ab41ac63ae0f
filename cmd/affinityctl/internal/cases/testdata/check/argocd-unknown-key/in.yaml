apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: teams, namespace: argocd}
spec:
  template:
    spec:
      destination: {namespace: "{{team}}"}
      syncPolicy: {managedNamespaceMetadata: {labels: {affinity.cozystack.io/enforced: deny}}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: cache, namespace: argocd}
spec:
  source: {repoURL: "https://charts.example.com", chart: redis}
  destination: {namespace: shop}
  syncPolicy:
    syncOptions: [CreateNamespace=true]
    managedNamespaceMetadata: {labels: {affinity.cozystack.io/default-class: dc1}}
