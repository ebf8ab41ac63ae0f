suite: a chart with its own placement settings
release:
  name: cache
  namespace: shop
templates:
  - statefulset.yaml
  - service.yaml
tests:
  - it: keeps its preferred affinity next to the class
    template: statefulset.yaml
    set:
      affinityClass: dc1
      _scheduling.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms: &terms
        - matchExpressions:
            - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
    asserts:
      - equal:
          path: spec.template.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value: *terms
      - lengthEqual: {path: spec.template.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution, count: 1}

  - it: merges its nodeSelector with that of the class
    template: statefulset.yaml
    set:
      placement.nodeSelector: {example.com/disk: nvme}
      _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc1}
    asserts:
      - equal:
          path: spec.template.spec.nodeSelector
          value: {topology.kubernetes.io/zone: dc1, example.com/disk: nvme}

  - it: fails when its nodeSelector conflicts with the class
    template: statefulset.yaml
    set:
      placement.nodeSelector: {topology.kubernetes.io/zone: dc2}
      _scheduling: {affinityClass: dc1, nodeSelector: {topology.kubernetes.io/zone: dc1}}
    asserts:
      - failedTemplate: {errorPattern: 'chart stateful asks for "dc2", AffinityClass "dc1" of release cache for "dc1"'}

  - it: renders only its own preference without _scheduling
    template: statefulset.yaml
    asserts:
      - notExists: {path: spec.template.spec.nodeSelector}
      - notExists: {path: spec.template.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution}
      - exists: {path: spec.template.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution}

  - it: rejects an invalid class name
    set:
      affinityClass: DC 1
    asserts:
      - failedTemplate: {errorPattern: "does not match pattern"}
