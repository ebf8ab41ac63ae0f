# denied: spec.replsets[1].nodeSelector, spec.replsets[0].arbiter.nodeSelector, spec.replsets[0].nonvoting.nodeSelector, spec.sharding.mongos.nodeSelector, spec.sharding.configsvrReplSet.nonvoting.nodeSelector, spec.sharding.configsvrReplSet.hidden.nodeSelector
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
      arbiter: {enabled: true, size: 1}
      nonvoting: {enabled: true, size: 1}
    - name: rs1
      size: 3
  sharding:
    enabled: true
    configsvrReplSet:
      size: 3
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      nonvoting: {enabled: true, size: 1}
      hidden: {enabled: true, size: 1}
