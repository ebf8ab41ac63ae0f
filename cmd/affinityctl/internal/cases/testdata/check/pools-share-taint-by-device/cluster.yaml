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
  exclusive: {taints: [{key: dedicated, effect: NoSchedule}], namespaces: [etl]}
---
apiVersion: v1
kind: Node
metadata: {name: dask-1, labels: {kubernetes.io/hostname: dask-1, dask: 'true'}}
spec: {taints: [{key: dedicated, effect: NoSchedule}]}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Node
metadata: {name: spark-1, labels: {kubernetes.io/hostname: spark-1, spark: 'true'}}
spec: {taints: [{key: dedicated, effect: NoSchedule}]}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110', nvidia.com/gpu: '4'}, conditions: [{type: Ready, status: 'True'}]}
