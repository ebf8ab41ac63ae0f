suite: helpers for single fields
templates: [node-selector.yaml, node-affinity.yaml, tolerations.yaml]
tests:
  - it: renders the nodeSelector
    values: [classes/gpu.yaml]
    template: node-selector.yaml
    asserts:
      - equal: {path: spec.nodeSelector, value: {node.kubernetes.io/gpu: "true"}}
      - notExists: {path: spec.affinity}
      - notExists: {path: spec.tolerations}

  - it: renders no nodeSelector for a class with only terms
    values: [classes/dc12.yaml]
    template: node-selector.yaml
    asserts:
      - notExists: {path: spec.nodeSelector}

  - it: renders the whole class as node affinity
    values: [classes/gpu.yaml]
    template: node-affinity.yaml
    asserts:
      - equal:
          path: spec.affinity
          value:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms:
                  - matchExpressions:
                      - {key: node.kubernetes.io/gpu, operator: In, values: ["true"]}
                      - {key: topology.kubernetes.io/zone, operator: NotIn, values: [dc3]}

  - it: renders a selector-only class as node affinity
    values: [classes/dc1.yaml]
    template: node-affinity.yaml
    asserts:
      - equal:
          path: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value:
            - matchExpressions:
                - {key: topology.kubernetes.io/zone, operator: In, values: [dc1]}

  - it: derives node affinity when the platform provides only a nodeSelector
    set:
      _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc1, node.kubernetes.io/gpu: "true"}
    template: node-affinity.yaml
    asserts:
      - equal:
          path: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value:
            - matchExpressions:
                - {key: node.kubernetes.io/gpu, operator: In, values: ["true"]}
                - {key: topology.kubernetes.io/zone, operator: In, values: [dc1]}

  - it: renders the tolerations
    values: [classes/gpu.yaml]
    template: tolerations.yaml
    asserts:
      - equal:
          path: spec.tolerations
          value:
            - {key: gpu, operator: Exists, effect: NoSchedule}
