apiVersion: kafka.strimzi.io/v1
kind: KafkaConnect
metadata:
  name: example
  namespace: shop
spec:
  replicas: 1
  build:
    output: {type: docker, image: registry.example/connect}
    plugins: []
  template:
    pod:
      affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1]}]}]}}}
    buildPod:
      affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1]}]}]}}}
