suite: invalid tenant names and values
templates: [namespace.yaml]
tests:
  - it: rejects a name with dashes
    release: {name: tenant-acme-web, namespace: tenant-root}
    asserts:
      - failedTemplate: {errorMessage: 'release "tenant-acme-web": a tenant''s name has no dashes, so its release is called NAME or tenant-NAME'}

  - it: rejects a parent that is not a tenant namespace
    release: {name: acme, namespace: shop}
    asserts:
      - failedTemplate: {errorPattern: 'namespace "shop" is no tenant''s'}

  - it: rejects a parent that starts with tenant-root-
    release: {name: web, namespace: tenant-root-acme}
    asserts:
      - failedTemplate: {errorPattern: "those below tenant-root are not named after it"}

  - it: rejects a namespace name that is too long
    release: {name: abcdefghijklmnopqrstuvwxyz, namespace: tenant-abcdefghijklmnopqrstuvwxyz0123456789}
    asserts:
      - failedTemplate: {errorPattern: "has more than 63 characters"}

  - it: rejects an unknown mode
    release: {name: acme, namespace: tenant-root}
    set: {enforce: sometimes}
    asserts:
      - failedTemplate: {errorPattern: "value must be one of 'deny', 'warn', 'audit'"}
