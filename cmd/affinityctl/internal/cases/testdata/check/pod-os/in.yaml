apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: linux}
spec: {nodeSelector: {kubernetes.io/os: linux}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: not-windows}
spec: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: NotIn, values: [windows]}]}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: iis, annotations: {affinity.cozystack.io/class: linux}}
spec: {template: {spec: {os: {name: windows}, containers: [{name: main}]}}}
---
apiVersion: v1
kind: Pod
metadata: {name: by-term, annotations: {affinity.cozystack.io/class: not-windows}}
spec: {os: {name: windows}, containers: [{name: main}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: canary, annotations: {affinity.cozystack.io/class: linux}}
spec: {template: {spec: {os: {name: windows}, containers: [{name: main}]}}}
---
apiVersion: v1
kind: Pod
metadata: {name: nginx, annotations: {affinity.cozystack.io/class: not-windows}}
spec: {os: {name: linux}, containers: [{name: main}]}
