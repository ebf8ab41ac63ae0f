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

  - it: binds only the classReaders
    template: readers/settings.yaml
    documentIndex: 2
    set:
      classReaders: [developers]
    asserts:
      - equal: {path: subjects, value: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: developers}]}

  - it: creates no binding when classReaders is empty
    template: readers/settings.yaml
    set:
      classReaders: []
    asserts:
      - hasDocuments: {count: 2}

  - it: creates nothing in kube-public without publishSettings
    set:
      publishSettings: false
    asserts:
      - hasDocuments: {count: 0}
