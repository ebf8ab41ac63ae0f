suite: the podSpec helper
templates: [pod-spec.yaml]
tests:
  - it: renders no affinity for a selector-only class
    values: [classes/dc1.yaml]
    asserts:
      - equal:
          path: spec
          value:
            nodeSelector: {topology.kubernetes.io/zone: dc1}
            containers: [{name: main, image: example.com/main:1}]

  - it: renders terms as affinity
    values: [classes/dc12.yaml]
    asserts:
      - equal:
          path: spec
          value:
            affinity:
              nodeAffinity:
                requiredDuringSchedulingIgnoredDuringExecution:
                  nodeSelectorTerms:
                    - matchExpressions:
                        - {key: topology.kubernetes.io/zone, operator: In, values: [dc1]}
                    - matchFields:
                        - {key: metadata.name, operator: In, values: [spare]}
            containers: [{name: main, image: example.com/main:1}]

  - it: renders nodeSelector, affinity and tolerations together
    values: [classes/gpu.yaml]
    asserts:
      - equal:
          path: spec
          value:
            nodeSelector: {node.kubernetes.io/gpu: "true"}
            affinity:
              nodeAffinity:
                requiredDuringSchedulingIgnoredDuringExecution:
                  nodeSelectorTerms:
                    - matchExpressions:
                        - {key: node.kubernetes.io/gpu, operator: In, values: ["true"]}
                        - {key: topology.kubernetes.io/zone, operator: NotIn, values: [dc3]}
            tolerations:
              - {key: gpu, operator: Exists, effect: NoSchedule}
            containers: [{name: main, image: example.com/main:1}]

  - it: keeps numeric-looking values as strings
    set:
      _scheduling.nodeSelector: {example.com/rack: "007"}
    asserts:
      - equal: {path: spec.nodeSelector, value: {example.com/rack: "007"}}
