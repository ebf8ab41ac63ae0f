# denied: spec.template.pod.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution, spec.template.buildPod.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution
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
