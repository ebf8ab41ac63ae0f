suite: a chart whose Deployment omits the class
release:
  name: proxy
  namespace: shop
set:
  _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc1}
tests:
  - it: omits the nodeSelector from the Deployment
    template: deployment.yaml
    asserts:
      - isKind: {of: Deployment}
      - notExists: {path: spec.template.spec.nodeSelector}

  - it: applies the nodeSelector to the hooks
    template: hooks.yaml
    asserts:
      - equal:
          path: spec.template.spec.nodeSelector
          value: {topology.kubernetes.io/zone: dc1}
