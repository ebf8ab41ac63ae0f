suite: binary affinity that spreads the Pods
release:
  name: cache
templates:
  - statefulset.yaml
  - service.yaml
tests:
  - it: tags the Pods and prefers nodes without that tag
    template: statefulset.yaml
    asserts:
      - equal: {path: spec.template.metadata.labels, value: {app: cache, tag.affinity.cozystack.io/cache: ""}}
      - equal: {path: spec.template.metadata.annotations, value: {affinity.cozystack.io/binary: '{"prefer_without_tag":["cache"]}'}}
      - equal: {path: spec.selector.matchLabels, value: {app: cache}}

  - it: renders nothing for empty values
    template: statefulset.yaml
    set: {affinityTags: [], binaryAffinity: null}
    asserts:
      - equal: {path: spec.template.metadata.labels, value: {app: cache}}
      - notExists: {path: spec.template.metadata.annotations}

  - it: fails for a value that the webhook would deny
    template: statefulset.yaml
    set: {binaryAffinity.require_with_tags: [web]}
    asserts:
      - failedTemplate: {errorPattern: "binaryAffinity.require_with_tags: may only be require_with_tag"}
