apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: charts, namespace: flux-system}
spec: {url: "https://charts.example.com"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: dns, namespace: kube-system}
spec:
  interval: 5m
  postRenderers: [{kustomize: {patchesJson6902: [{}]}}]
  chart:
    spec:
      chart: dns
      version: 1.0.0
      sourceRef: {kind: HelmRepository, name: charts, namespace: flux-system}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cni, namespace: shop}
spec:
  interval: 5m
  targetNamespace: kube-system
  chart:
    spec:
      chart: cni
      version: 1.0.0
      sourceRef: {kind: HelmRepository, name: charts, namespace: flux-system}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: metrics, namespace: argocd}
spec:
  project: default
  source: {repoURL: "https://charts.example.com", chart: metrics, targetRevision: 1.0.0}
  destination: {server: "https://kubernetes.default.svc", namespace: kube-system}
