apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata:
  name: monitoring.daemonset.exporter
spec:
  namespaces:
  - monitoring
  ownerKind:
    group: apps
    kind: DaemonSet
  podSelector:
    matchLabels:
      app: exporter
  reason: it must run on every node
  usernames:
  - system:serviceaccount:kube-system:daemon-set-controller
  - system:kube-controller-manager
