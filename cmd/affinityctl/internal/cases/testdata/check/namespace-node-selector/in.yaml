apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}, annotations: {scheduler.alpha.kubernetes.io/node-selector: "zone=a"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {zone: a}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, annotations: {affinity.cozystack.io/class: a}}
spec: {replicas: 1, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}]}}}
