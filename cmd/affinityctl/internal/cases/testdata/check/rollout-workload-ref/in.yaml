apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: named, namespace: shop, annotations: {affinity.cozystack.io/class: a}}
spec: {workloadRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: plain, namespace: shop}
spec: {workloadRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: lost, namespace: shop}
spec: {workloadRef: {apiVersion: apps/v1, kind: Deployment, name: absent}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {replicas: 0, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}]}}}
