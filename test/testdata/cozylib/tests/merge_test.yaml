suite: merging the class with the chart's own placement
templates: [merge.yaml, merge-and-see.yaml]
tests:
  - it: merges node selectors and keeps the chart's affinity
    values: [classes/dc1.yaml]
    set:
      own:
        nodeSelector: {kubernetes.io/os: linux}
        affinity: &own
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
                - matchExpressions: [{key: disk, operator: In, values: [ssd]}]
    template: merge.yaml
    asserts:
      - equal: {path: spec.nodeSelector, value: {kubernetes.io/os: linux, topology.kubernetes.io/zone: dc1}}
      - equal: {path: spec.affinity, value: *own}

  - it: accepts a key with the same value in both
    values: [classes/dc1.yaml]
    set:
      own.nodeSelector: {topology.kubernetes.io/zone: dc1}
    template: merge.yaml
    asserts:
      - equal: {path: spec.nodeSelector, value: {topology.kubernetes.io/zone: dc1}}

  - it: fails on conflicting values and names both
    release: {name: web}
    values: [classes/dc1.yaml]
    set:
      own.nodeSelector: {topology.kubernetes.io/zone: dc2}
    template: merge.yaml
    asserts:
      - failedTemplate:
          errorMessage: 'nodeSelector topology.kubernetes.io/zone: chart cozylib asks for "dc2", AffinityClass "dc1" of release web for "dc1"; take the key out of the chart''s own nodeSelector, or choose another class'

  - it: adds the class's terms when the chart has no required affinity
    values: [classes/dc12.yaml]
    set:
      own.affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution: &preferred
            - {weight: 1, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
        podAntiAffinity: &apart
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname}]
    template: merge.yaml
    asserts:
      - equal:
          path: spec.affinity
          value:
            nodeAffinity:
              preferredDuringSchedulingIgnoredDuringExecution: *preferred
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms:
                  - matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1]}]
                  - matchFields: [{key: metadata.name, operator: In, values: [spare]}]
            podAntiAffinity: *apart

  - it: combines each term of the chart with each term of the class
    values: [classes/dc12.yaml]
    set:
      own.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms:
        - matchExpressions: [{key: disk, operator: In, values: [ssd]}]
        - matchFields: [{key: metadata.name, operator: NotIn, values: [old]}]
    template: merge.yaml
    asserts:
      - equal:
          path: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value:
            - matchExpressions:
                - {key: disk, operator: In, values: [ssd]}
                - {key: topology.kubernetes.io/zone, operator: In, values: [dc1]}
            - matchExpressions: [{key: disk, operator: In, values: [ssd]}]
              matchFields: [{key: metadata.name, operator: In, values: [spare]}]
            - matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1]}]
              matchFields: [{key: metadata.name, operator: NotIn, values: [old]}]
            - matchFields:
                - {key: metadata.name, operator: NotIn, values: [old]}
                - {key: metadata.name, operator: In, values: [spare]}

  - it: removes duplicates
    values: [classes/gpu.yaml]
    set:
      own:
        tolerations:
          - {key: spot, operator: Exists}
          - {key: gpu, operator: Exists, effect: NoSchedule}
      own.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms:
        - matchExpressions: [{key: node.kubernetes.io/gpu, operator: In, values: ["true"]}]
    template: merge.yaml
    asserts:
      - equal:
          path: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value:
            - matchExpressions:
                - {key: node.kubernetes.io/gpu, operator: In, values: ["true"]}
                - {key: topology.kubernetes.io/zone, operator: NotIn, values: [dc3]}
      - equal:
          path: spec.tolerations
          value:
            - {key: spot, operator: Exists}
            - {key: gpu, operator: Exists, effect: NoSchedule}

  - it: keeps an empty term empty, so that it still matches no node
    values: [classes/dc12.yaml]
    set:
      own.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms:
        - {}
    template: merge.yaml
    asserts:
      - equal:
          path: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value: [{}]

  - it: treats null as absent
    values: [classes/dc12.yaml]
    set:
      own: {nodeSelector: null, affinity: {nodeAffinity: null}, tolerations: null}
    template: merge.yaml
    asserts:
      - lengthEqual: {path: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms, count: 2}
      - notExists: {path: spec.nodeSelector}
      - notExists: {path: spec.tolerations}

  - it: does not modify the chart's values
    values: [classes/gpu.yaml]
    set:
      own: &untouched {nodeSelector: {kubernetes.io/os: linux}, affinity: {nodeAffinity: {}}}
    template: merge-and-see.yaml
    asserts:
      - equal: {path: data, value: *untouched}
