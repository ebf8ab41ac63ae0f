apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: worker
  namespace: team
spec:
  project: default
  source:
    repoURL: https://git.example.com/team/deploy
    path: apps/worker
    targetRevision: HEAD
  destination:
    server: https://kubernetes.default.svc
    namespace: shop
