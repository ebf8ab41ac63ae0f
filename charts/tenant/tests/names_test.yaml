suite: the namespace of a tenant
templates: [namespace.yaml, secret.yaml, tenant.yaml, NOTES.txt]
tests:
  - it: is tenant-NAME for a child of the root
    release: {name: acme, namespace: tenant-root}
    template: namespace.yaml
    asserts:
      - equal:
          path: metadata
          value:
            name: tenant-acme
            labels:
              affinity.cozystack.io/enforce: deny
              affinity.cozystack.io/tenant: "true"

  - it: ignores the prefix tenant- of the release name
    release: {name: tenant-acme, namespace: tenant-root}
    template: namespace.yaml
    asserts:
      - equal: {path: metadata.name, value: tenant-acme}

  - it: extends the parent's namespace for a deeper tenant
    release: {name: tenant-web, namespace: tenant-acme}
    template: namespace.yaml
    asserts:
      - equal: {path: metadata.name, value: tenant-acme-web}

  - it: has the mode from the values
    release: {name: acme, namespace: tenant-root}
    set: {enforce: audit}
    template: namespace.yaml
    asserts:
      - equal: {path: 'metadata.labels["affinity.cozystack.io/enforce"]', value: audit}

  - it: is not created for the root tenant
    release: {name: root, namespace: tenant-root}
    set: {enforce: warn}
    asserts:
      - template: namespace.yaml
        hasDocuments: {count: 0}
      - template: NOTES.txt
        matchRegexRaw: {pattern: "kubectl label namespace tenant-root affinity.cozystack.io/tenant=true affinity.cozystack.io/enforce=warn"}

  - it: allows the name root for a deeper tenant
    release: {name: root, namespace: tenant-acme}
    template: namespace.yaml
    asserts:
      - equal: {path: metadata.name, value: tenant-acme-root}
