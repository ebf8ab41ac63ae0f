apiVersion: psmdb.percona.com/v1
kind: PerconaServerMongoDB
metadata:
  name: example
  namespace: shop
spec:
  replsets:
    - name: rs0
      size: 3
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      arbiter: {enabled: false, size: 1}
      hidden:
        enabled: true
        affinity: {advanced: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1]}]}]}}}}
  sharding:
    enabled: true
    configsvrReplSet:
      size: 3
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      arbiter: {enabled: true, size: 1}
      hidden: {enabled: true, size: 1, nodeSelector: {topology.kubernetes.io/zone: dc1}}
    mongos:
      size: 3
      nodeSelector: {topology.kubernetes.io/zone: dc1}
