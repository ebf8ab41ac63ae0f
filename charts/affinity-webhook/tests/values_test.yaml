suite: values that are refused
templates:
  - rbac/owner-kinds.yaml
tests:
  - it: refuses Secrets among the owners
    set:
      ownerKinds: [{group: "", resources: [secrets]}]
    asserts:
      - failedTemplate: {errorPattern: "ownerKinds"}
  - it: refuses every resource at once, which has Secrets in it
    set:
      ownerKinds: [{group: "", resources: ["*"]}]
    asserts:
      - failedTemplate: {errorPattern: "ownerKinds"}
  - it: refuses every group at once
    set:
      ownerKinds: [{group: "*", resources: [pods]}]
    asserts:
      - failedTemplate: {errorPattern: "ownerKinds"}
  - it: refuses a mode that the server does not know
    set:
      platformNamespaces: {labelKey: a, mode: enforce}
    asserts:
      - failedTemplate: {errorPattern: "platformNamespaces"}
  - it: refuses the opt-in label as the platform's
    set:
      platformNamespaces: {labelKey: affinity.cozystack.io/enforce}
    asserts:
      - failedTemplate: {errorPattern: "platformNamespaces"}
  - it: refuses a value that it does not have
    set:
      replica: 3
    asserts:
      - failedTemplate: {errorPattern: "replica"}
  - it: refuses to run no replica
    set:
      replicas: 0
    asserts:
      - failedTemplate: {errorPattern: "replicas"}
  - it: refuses a word where Tenants are to be switched off
    set:
      crds: {tenants: "no"}
    asserts:
      - failedTemplate: {errorPattern: "tenants"}
  - it: rejects Secrets in extraOwnerKinds
    set:
      extraOwnerKinds: [{group: "", resources: [secrets]}]
    asserts:
      - failedTemplate: {errorPattern: "extraOwnerKinds"}
  - it: rejects a wildcard in extraOwnerKinds
    set:
      extraOwnerKinds: [{group: "", resources: ["*"]}]
    asserts:
      - failedTemplate: {errorPattern: "extraOwnerKinds"}
  - it: rejects an unknown certificate provider
    set:
      certificates.provider: vault
    asserts:
      - failedTemplate: {errorPattern: "provider"}
  - it: accepts global and top-level keys that start with an underscore
    set:
      global: {registry: example.org}
      _cluster: {root-host: example.org}
      _namespace: {etcd: tenant-root}
    asserts:
      - notFailedTemplate: {}
