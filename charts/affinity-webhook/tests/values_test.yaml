suite: values schema
templates:
  - rbac/owner-kinds.yaml
tests:
  - it: rejects Secrets in ownerKinds
    set:
      ownerKinds: [{group: "", resources: [secrets]}]
    asserts:
      - failedTemplate: {errorPattern: "ownerKinds"}
  - it: rejects a wildcard resource in ownerKinds
    set:
      ownerKinds: [{group: "", resources: ["*"]}]
    asserts:
      - failedTemplate: {errorPattern: "ownerKinds"}
  - it: rejects a wildcard group in ownerKinds
    set:
      ownerKinds: [{group: "*", resources: [pods]}]
    asserts:
      - failedTemplate: {errorPattern: "ownerKinds"}
  - it: rejects an unknown mode
    set:
      platformNamespaces: {labelKey: a, mode: enforce}
    asserts:
      - failedTemplate: {errorPattern: "platformNamespaces"}
  - it: rejects the enforce label as the platform's label
    set:
      platformNamespaces: {labelKey: affinity.cozystack.io/enforce}
    asserts:
      - failedTemplate: {errorPattern: "platformNamespaces"}
  - it: rejects an unknown key
    set:
      replica: 3
    asserts:
      - failedTemplate: {errorPattern: "replica"}
  - it: rejects zero replicas
    set:
      replicas: 0
    asserts:
      - failedTemplate: {errorPattern: "replicas"}
  - it: rejects a string for crds.tenants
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
