suite: read permissions for users
release:
  name: affinity-webhook
  namespace: affinity-system
templates:
  - readers/roles.yaml
tests:
  - it: aggregates read-only rules into the view role
    documentIndex: 0
    asserts:
      - equal: {path: 'metadata.labels["rbac.authorization.k8s.io/aggregate-to-view"]', value: "true"}
      - equal: {path: "rules[0].verbs", value: [get, list, watch]}
      - equal: {path: "rules[1].verbs", value: [get, list, watch]}
  - it: grants HelmReleases to the edit role but not to view
    documentIndex: 1
    asserts:
      - equal: {path: 'metadata.labels["rbac.authorization.k8s.io/aggregate-to-edit"]', value: "true"}
      - notExists: {path: 'metadata.labels["rbac.authorization.k8s.io/aggregate-to-view"]'}
      - equal: {path: "rules[0].resources", value: [helmreleases]}
  - it: lets all authenticated users read classes
    documentIndex: 3
    asserts:
      - equal: {path: roleRef.name, value: affinity-webhook-classes}
      - equal: {path: "subjects[0].name", value: system:authenticated}
  - it: creates no binding when classReaders is empty
    set:
      classReaders: []
    asserts:
      - hasDocuments: {count: 3}
