apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {zone: a}}
---
apiVersion: v1
kind: Namespace
metadata: {name: flux, labels: {affinity.cozystack.io/enforce: deny}}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: flux, annotations: {affinity.cozystack.io/class: a, affinity.cozystack.io/delivery: pod}}
spec: {targetNamespace: shop}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web, helm.toolkit.fluxcd.io/namespace: flux}}
spec: {replicas: 1, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}]}}}
