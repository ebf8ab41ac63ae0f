# denied: spec.template.pod.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: example
  namespace: shop
spec:
  replicas: 3
  roles: [broker]
  template:
    pod:
      priorityClassName: high
