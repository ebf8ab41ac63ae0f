apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: baseline}}
---
apiVersion: v1
kind: Namespace
metadata: {name: ml, labels: {pod-security.kubernetes.io/enforce: baseline}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: standard, annotations: {affinity.cozystack.io/is-default-class: "true"}}
spec: {nodeSelector: {pool: standard}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: spot}
spec: {nodeSelector: {pool: spot}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {pool: gpu}
  tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
  exclusive:
    taints: [{key: gpu, effect: NoSchedule}]
    namespaces: [ml, shop]
