suite: invalid tenant names and values
templates: [namespace.yaml]
tests:
  - it: rejects a name with dashes
    release: {name: tenant-acme-web, namespace: tenant-root}
    asserts:
      - failedTemplate: {errorMessage: 'release "tenant-acme-web": name the release NAME or tenant-NAME, where NAME has only lowercase letters and digits'}

  - it: rejects a parent that is not a tenant namespace
    release: {name: acme, namespace: shop}
    asserts:
      - failedTemplate: {errorPattern: 'namespace "shop" is not a tenant namespace'}

  - it: rejects a parent that starts with tenant-root-
    release: {name: web, namespace: tenant-root-acme}
    asserts:
      - failedTemplate: {errorPattern: "not tenant-root-NAME"}

  - it: rejects a namespace name that is too long
    release: {name: abcdefghijklmnopqrstuvwxyz, namespace: tenant-abcdefghijklmnopqrstuvwxyz0123456789}
    asserts:
      - failedTemplate: {errorPattern: "has more than 63 characters"}

  - it: rejects an unknown mode
    release: {name: acme, namespace: tenant-root}
    set: {enforce: sometimes}
    asserts:
      - failedTemplate: {errorPattern: "value must be one of 'deny', 'warn', 'audit'"}
