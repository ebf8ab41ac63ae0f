apiVersion: v1
kind: Namespace
metadata: {name: analytics, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dask}
spec:
  nodeSelector: {dask: 'true'}
  tolerations: [{key: dedicated, effect: NoSchedule, operator: Exists}]
  exclusive: {taints: [{key: dedicated, effect: NoSchedule}], namespaces: [science]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: spark}
spec:
  nodeSelector: {spark: 'true'}
  tolerations: [{key: dedicated, effect: NoSchedule, operator: Exists}]
  exclusive: {taints: [{key: dedicated, effect: NoSchedule}], namespaces: [analytics]}
