suite: replay of decisions
templates:
  - policy/replay.yaml
  - policy/replay-storage.yaml
tests:
  - it: is off without failStatic
    set: {failStaticReplay: true}
    asserts:
      - hasDocuments: {count: 0}
  - it: is off where the API is not served
    set: {failStatic: true}
    asserts:
      - hasDocuments: {count: 0}
  - it: is on where the API is served
    set: {failStatic: true}
    capabilities: &served
      apiVersions: [admissionregistration.k8s.io/v1/MutatingAdmissionPolicy]
    template: policy/replay.yaml
    asserts:
      - hasDocuments: {count: 4}
  - it: can be turned off where the API is served
    set: {failStatic: true, failStaticReplay: false}
    capabilities: *served
    asserts:
      - hasDocuments: {count: 0}
  - it: can be turned on without a cluster, and binds the platform's namespaces too
    set: {failStatic: true, failStaticReplay: true, platformNamespaces: {labelKey: example.org/tenant, mode: deny}}
    template: policy/replay.yaml
    asserts:
      - hasDocuments: {count: 6}
