suite: a release without a class
templates: [pod-spec.yaml, node-selector.yaml, tolerations.yaml, merge.yaml, node-affinity.yaml]
tests:
  - it: renders nothing without _scheduling
    set: {}
    asserts:
      - equal: {path: spec, value: {containers: [{name: main, image: example.com/main:1}]}}

  - it: renders nothing when _scheduling is null
    set: {_scheduling: null}
    asserts:
      - equal: {path: spec, value: {containers: [{name: main, image: example.com/main:1}]}}

  - it: renders nothing when its fields are null
    set: {_scheduling: {affinityClass: null, nodeSelector: null, nodeAffinity: null, tolerations: null}}
    asserts:
      - equal: {path: spec, value: {containers: [{name: main, image: example.com/main:1}]}}

  - it: renders nothing when the terms are null
    set: {_scheduling: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: null}}}
    asserts:
      - equal: {path: spec, value: {containers: [{name: main, image: example.com/main:1}]}}

  - it: renders nothing when the terms are empty
    set: {_scheduling: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: []}}}}
    asserts:
      - equal: {path: spec, value: {containers: [{name: main, image: example.com/main:1}]}}

  - it: renders nothing when every field is empty
    values: [classes/nothing.yaml]
    asserts:
      - equal: {path: spec, value: {containers: [{name: main, image: example.com/main:1}]}}

  - it: keeps the chart's own placement
    set:
      own:
        nodeSelector: {kubernetes.io/os: linux}
        affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname}]}}
        tolerations: [{key: spot, operator: Exists}]
    template: merge.yaml
    asserts:
      - equal:
          path: spec
          value:
            nodeSelector: {kubernetes.io/os: linux}
            affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname}]}}
            tolerations: [{key: spot, operator: Exists}]
            containers: [{name: main, image: example.com/main:1}]
