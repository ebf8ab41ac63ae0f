suite: preferences and spread
templates: [pod-spec.yaml, merge.yaml, node-affinity.yaml, topology-spread.yaml]
tests:
  - it: renders the preference beside the node selector
    values: [classes/spot.yaml]
    template: pod-spec.yaml
    asserts:
      - equal: {path: spec.nodeSelector, value: {pool: general}}
      - equal:
          path: spec.affinity.nodeAffinity
          value:
            preferredDuringSchedulingIgnoredDuringExecution:
              - &spot {weight: 100, preference: {matchExpressions: [{key: spot, operator: Exists}]}}

  - it: appends the preference to the chart's own
    values: [classes/spot.yaml]
    set:
      own.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution:
        - &ssd {weight: 1, preference: {matchExpressions: [{key: ssd, operator: Exists}]}}
    template: merge.yaml
    asserts:
      - equal: {path: spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution, value: [*ssd, *spot]}

  - it: renders the preference in nodeAffinity
    values: [classes/spot.yaml]
    template: node-affinity.yaml
    asserts:
      - equal: {path: spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution, value: [*spot]}
      - exists: {path: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution}

  - it: spreads the Pods that the labels select, one revision at a time
    values: [classes/spot.yaml]
    template: topology-spread.yaml
    asserts:
      - lengthEqual: {path: spec.topologySpreadConstraints, count: 2}
      - equal:
          path: spec.topologySpreadConstraints[1]
          value: &hosts
            topologyKey: kubernetes.io/hostname
            maxSkew: 2
            whenUnsatisfiable: ScheduleAnyway
            labelSelector: {matchLabels: {app: web}}
            matchLabelKeys: [pod-template-hash, rollouts-pod-template-hash]
            nodeTaintsPolicy: Honor

  - it: lets the chart's own constraint on a key win
    values: [classes/spot.yaml]
    set:
      ownSpread: [&own {topologyKey: topology.kubernetes.io/zone, maxSkew: 3, whenUnsatisfiable: ScheduleAnyway}]
    template: topology-spread.yaml
    asserts:
      - equal: {path: spec.topologySpreadConstraints, value: [*own, *hosts]}

  - it: passes minDomains on, and keeps the default spread over hosts
    set:
      _scheduling.topologySpread: &zones [{topologyKey: topology.kubernetes.io/zone, minDomains: 3}]
    template: topology-spread.yaml
    asserts:
      - equal: {path: "spec.topologySpreadConstraints[0].minDomains", value: 3}
      - equal:
          path: spec.topologySpreadConstraints[1]
          value:
            topologyKey: kubernetes.io/hostname
            maxSkew: 3
            whenUnsatisfiable: ScheduleAnyway
            labelSelector: {matchLabels: {app: web}}
            matchLabelKeys: [pod-template-hash, rollouts-pod-template-hash]

  - it: adds no spread over hosts to a chart that has constraints
    set:
      _scheduling.topologySpread: *zones
      ownSpread: [{topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}]
    template: topology-spread.yaml
    asserts:
      - lengthEqual: {path: spec.topologySpreadConstraints, count: 2}

  - it: renders only the chart's own constraints without a class
    set: {ownSpread: [*own]}
    template: topology-spread.yaml
    asserts:
      - equal: {path: spec.topologySpreadConstraints, value: [*own]}

  - it: renders nothing for a class without spread
    values: [classes/dc1.yaml]
    template: topology-spread.yaml
    asserts:
      - notExists: {path: spec.topologySpreadConstraints}

  - it: fails without selector labels, which would spread unrelated Pods
    set: {selectorLabels: ""}
    template: topology-spread.yaml
    asserts:
      - failedTemplate: {errorPattern: selector labels}
