suite: a database that an operator runs
release:
  name: db
  namespace: shop
tests:
  - it: passes the nodeSelector to the operator
    set:
      _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc2}
    asserts:
      - isKind: {of: Cluster}
      - equal:
          path: spec.affinity.nodeSelector
          value: {topology.kubernetes.io/zone: dc2}

  - it: renders no constraints without _scheduling
    asserts:
      - notExists: {path: spec.affinity}

  - it: rejects zero instances
    set:
      instances: 0
    asserts:
      - failedTemplate: {errorPattern: "minimum"}

  - it: passes node selector terms to the operator
    set:
      _scheduling.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms: &terms
        - matchExpressions:
            - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
      _scheduling.tolerations: &tolerations
        - {key: gpu, operator: Exists}
    asserts:
      - equal:
          path: spec.affinity
          value:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: *terms}
            tolerations: *tolerations
