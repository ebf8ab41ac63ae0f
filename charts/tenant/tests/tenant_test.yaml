suite: the Tenant object
release: {name: tenant-acme, namespace: tenant-root}
templates: [tenant.yaml]
tests:
  - it: is not created by default
    set: {allowedAffinityClasses: [dc1]}
    asserts:
      - hasDocuments: {count: 0}

  - it: is created when tenant.create is true
    set: {tenant.create: true, allowedAffinityClasses: [dc1, dc2], defaultAffinityClass: dc1}
    asserts:
      - equal: {path: metadata, value: {name: acme, namespace: tenant-root}}
      - equal: {path: spec, value: {allowedAffinityClasses: [dc1, dc2], defaultAffinityClass: dc1}}

  - it: keeps an empty list
    set: {tenant.create: true, allowedAffinityClasses: []}
    asserts:
      - equal: {path: spec, value: {allowedAffinityClasses: []}}

  - it: omits an absent list
    set: {tenant.create: true}
    asserts:
      - equal: {path: spec, value: {}}

  - it: rejects an invalid class name
    set: {allowedAffinityClasses: ["DC 1"]}
    asserts:
      - failedTemplate: {errorPattern: "does not match pattern"}

  - it: rejects a duplicate class
    set: {allowedAffinityClasses: [dc1, dc1]}
    asserts:
      - failedTemplate: {errorPattern: "items at 0 and 1 are equal"}
