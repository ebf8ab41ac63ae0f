apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec: {nodeSelector: {pool: gpu}, exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}
