suite: a chart that applies its class to all Pods
release:
  name: web
  namespace: shop
templates:
  - deployment.yaml
  - hooks.yaml
  - service.yaml
tests:
  - it: applies the nodeSelector to the Deployment
    template: deployment.yaml
    set:
      _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc1}
    asserts:
      - equal:
          path: spec.template.spec.nodeSelector
          value: {topology.kubernetes.io/zone: dc1}

  - it: applies the nodeSelector to the hooks
    template: hooks.yaml
    set:
      _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc1}
    asserts:
      - hasDocuments: {count: 2}
      - equal:
          path: spec.template.spec.nodeSelector
          value: {topology.kubernetes.io/zone: dc1}
      - exists: {path: 'metadata.annotations["helm.sh/hook"]'}

  - it: renders no constraints without _scheduling
    templates: [deployment.yaml, hooks.yaml]
    asserts:
      - notExists: {path: spec.template.spec.nodeSelector}

  - it: rejects a nodeSelector that is not an object
    set:
      _scheduling.nodeSelector: dc1
    asserts:
      - failedTemplate: {errorPattern: "got string, want null or object"}

  - it: applies node selector terms
    templates: [deployment.yaml, hooks.yaml]
    set:
      _scheduling.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms: &terms
        - matchExpressions:
            - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
    asserts:
      - equal:
          path: spec.template.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value: *terms
      - notExists: {path: spec.template.spec.nodeSelector}

  - it: treats null as absent
    templates: [deployment.yaml, hooks.yaml]
    set:
      _scheduling: null
    asserts:
      - notExists: {path: spec.template.spec.nodeSelector}
      - notExists: {path: spec.template.spec.affinity}

  - it: accepts affinityClass and the values of the tenant's Secret
    set:
      affinityClass: dc1
      _cluster: {root-host: example.org}
      _namespace: {defaultAffinityClass: dc1}
    asserts:
      - notFailedTemplate: {}
