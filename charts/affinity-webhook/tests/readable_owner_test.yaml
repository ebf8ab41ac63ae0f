suite: a class on a kind that the server may not read
release: {name: affinity-webhook, namespace: affinity-system}
templates:
  - policy/readable-owner.yaml
  - readers/settings.yaml
tests:
  - it: rejects in deny and standard mode, and warns in the others
    template: policy/readable-owner.yaml
    asserts:
      - hasDocuments: {count: 4}
      - {documentIndex: 1, equal: {path: spec.validationActions, value: [Deny]}}
      - {documentIndex: 2, equal: {path: spec.validationActions, value: [Warn]}}
      - {documentIndex: 3, equal: {path: spec.validationActions, value: [Deny]}}

  - it: only warns if platformNamespaces.mode is warn
    template: policy/readable-owner.yaml
    documentSelector: {path: metadata.name, value: affinity-webhook-readable-owner-all-warn}
    set:
      platformNamespaces.mode: warn
    asserts:
      - equal: {path: spec.validationActions, value: [Warn]}

  - it: only warns in the tenants of Cozystack, and leaves its other namespaces and cluster-scoped objects alone
    template: policy/readable-owner.yaml
    values: [../values-cozystack.yaml]
    asserts:
      - hasDocuments: {count: 4}
      - {documentIndex: 3, equal: {path: metadata.name, value: affinity-webhook-readable-owner-platform-warn}}
      - {documentIndex: 3, equal: {path: spec.validationActions, value: [Warn]}}
      - {documentIndex: 3, equal: {path: "spec.matchResources.resourceRules[0].scope", value: Namespaced}}

  - it: skips an entry of extraOwnerKinds, but not the rest of its group
    template: policy/readable-owner.yaml
    documentIndex: 0
    set:
      extraOwnerKinds: [{group: example.com, resources: [widgets]}]
    asserts:
      - contains: {path: spec.matchConstraints.excludeResourceRules, content: {apiGroups: [example.com], resources: [widgets]}, any: true}

  - it: skips the kinds of ownerKinds, but not the rest of their groups
    template: policy/readable-owner.yaml
    documentIndex: 0
    asserts:
      - contains: {path: spec.matchConstraints.excludeResourceRules, content: {apiGroups: [kubernetes.dask.org], resources: [daskclusters, daskjobs, daskworkergroups]}, any: true}
      - contains: {path: spec.matchConstraints.excludeResourceRules, content: {apiGroups: [postgresql.cnpg.io], resources: [clusters, poolers]}, any: true}
      - contains: {path: "spec.matchConstraints.excludeResourceRules[-1:].apiGroups", content: apps}
      - notContains: {path: "spec.matchConstraints.excludeResourceRules[-1:].apiGroups", content: operator.victoriametrics.com}

  - it: skips the copies that the VictoriaMetrics operator makes without an owner, whatever ownerKinds lists
    template: policy/readable-owner.yaml
    documentIndex: 0
    set:
      ownerKinds: []
    asserts:
      - contains:
          path: spec.matchConstraints.excludeResourceRules
          content: {apiGroups: [operator.victoriametrics.com], resources: [vmalertmanagerconfigs, vmpodscrapes, vmprobes, vmrules, vmscrapeconfigs, vmservicescrapes]}
          any: true

  - it: has no policy on GKE Autopilot
    template: policy/readable-owner.yaml
    set:
      gkeAutopilot: true
    asserts:
      - hasDocuments: {count: 0}

  - it: announces no policy to affinityctl on GKE Autopilot
    template: readers/settings.yaml
    documentIndex: 0
    set:
      gkeAutopilot: true
    asserts:
      - notExists: {path: metadata.annotations}
