apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec: {nodeSelector: {topology.kubernetes.io/zone: dc1}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]}
---
# It lacks the toleration for the taint of its node.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: arm}
spec: {nodeSelector: {pool: arm}}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}}
