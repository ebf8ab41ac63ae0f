apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny}
  annotations: {affinity.cozystack.io/allowed-class: dc1}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, annotations: {affinity.cozystack.io/klass: dc1}}
spec:
  template:
    metadata: {annotations: {affinity.cozystack.io/binry: "{}"}}
    spec: {containers: [{name: a, image: a}]}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: db, namespace: shop, annotations: {affinity.cozystack.io/delivry: pod}}
spec: {chartRef: {kind: HelmChart, name: db}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata: {name: everything}
spec: {reason: r, usernames: ["system:serviceaccount:kube-system:replicaset-controller"], ownerKind: {group: apps, kind: ReplicaSet}}
