suite: published settings
release:
  name: affinity-webhook
  namespace: affinity-system
templates:
  - readers/settings.yaml
  - rbac/settings.yaml
tests:
  - it: lets authenticated users get one ConfigMap
    template: readers/settings.yaml
    asserts:
      - equal: {path: metadata.namespace, value: kube-public}
      - equal: {path: rules, value: [{apiGroups: [""], resources: [configmaps], resourceNames: [affinity-webhook-settings], verbs: [get]}]}
        documentIndex: 1
      - equal: {path: "subjects[0].name", value: system:authenticated}
        documentIndex: 2

  - it: creates nothing in kube-public without publishSettings
    set:
      publishSettings: false
    asserts:
      - hasDocuments: {count: 0}
