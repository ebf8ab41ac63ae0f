suite: a custom resource with only an affinity field
release:
  name: db
  namespace: shop
tests:
  - it: renders the whole class as node affinity
    set:
      affinityClass: dc12
      _scheduling.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms: &terms
        - matchExpressions:
            - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
      _scheduling.tolerations: &tolerations
        - {key: gpu, operator: Exists}
    asserts:
      - equal:
          path: spec.affinity
          value:
            enablePodAntiAffinity: false
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: *terms}
            tolerations: *tolerations

  - it: converts a nodeSelector to node affinity
    set:
      _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc1}
    asserts:
      - equal:
          path: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value:
            - matchExpressions:
                - {key: topology.kubernetes.io/zone, operator: In, values: [dc1]}

  - it: renders no constraints without _scheduling
    asserts:
      - equal: {path: spec.affinity, value: {enablePodAntiAffinity: false}}
