# The replay policies and the leader's ClusterRole, as the chart of release f84eb808 renders them.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: affinity-webhook-fail-static-replay
  labels:
    app.kubernetes.io/name: affinity-webhook
    app.kubernetes.io/instance: affinity-webhook
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: affinity-webhook-0.1.0
spec:
  failurePolicy: Ignore
  reinvocationPolicy: IfNeeded
  paramKind:
    apiVersion: cozystack.io/v1alpha1
    kind: AffinityReplay
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - affinity-system
            - kube-system
        - key: cozystack.io/system
          operator: NotIn
          values:
            - "true"
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
        scope: Namespaced
  matchConditions:
    - name: not-asked-and-of-a-known-owner
      expression: >-
        !(has(object.metadata.annotations) && 'affinity.cozystack.io/asked' in object.metadata.annotations)
        && has(object.metadata.ownerReferences) && object.metadata.ownerReferences[0].uid in params.spec.owners
  variables:
    - name: labels
      expression: object.metadata.?labels.orValue({})
    - name: annotations
      expression: object.metadata.?annotations.orValue({})
    - name: nodeSelector
      expression: dyn(object.spec).?nodeSelector.orValue({})
    - name: nodeAffinity
      expression: dyn(object.spec).?affinity.?nodeAffinity.orValue({})
    - name: tolerations
      expression: dyn(object.spec).?tolerations.orValue([])
    - name: published
      expression: dyn(params).spec
    - name: current
      expression: >-
        !has(dyn(params).metadata.deletionTimestamp)
        && variables.published.settings.inject == namespaceObject.metadata.?labels[?'affinity.cozystack.io/inject'].optMap(value, value == 'true').orValue(false)
        && variables.published.settings.tenant == (namespaceObject.metadata.?labels[?'affinity.cozystack.io/tenant'].orValue('') == 'true')
        && variables.published.settings.defaultClass == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/default-class'].orValue('')
        && variables.published.settings.restricted == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].hasValue()
        && variables.published.settings.allowedClasses == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].orValue('')
    - name: candidates
      expression: >-
        !variables.current || !has(object.metadata.ownerReferences) || has(object.spec.nodeName)
        || 'affinity.cozystack.io/binary' in variables.annotations || 'kubernetes.io/config.mirror' in variables.annotations
        ? []
        : variables.published.owners[?object.metadata.ownerReferences[0].uid].orValue([]).filter(d,
        dyn(object.metadata.ownerReferences) == d.ownerReferences
        && variables.annotations[?'affinity.cozystack.io/class'].orValue('') == d.?class.orValue('')
        && ['helm.toolkit.fluxcd.io/name', 'helm.toolkit.fluxcd.io/namespace'].all(k, variables.labels[?k] == d.?labels[?k])
        && ['apps.cozystack.io/application.group', 'apps.cozystack.io/application.kind', 'apps.cozystack.io/application.name'].all(k,
        variables.labels[?k].or(d.?addLabels[?k]) == d.?addLabels[?k].or(d.?labels[?k])))
    - name: spreadKeys
      expression: object.spec.?topologySpreadConstraints.orValue([]).map(c, c.topologyKey)
    - name: sides
      expression: "'affinity.cozystack.io/injected' in variables.annotations ? ['before', 'after'] : ['before']"
    - name: matches
      expression: >-
        variables.candidates.filter(d,
        variables.sides.exists(side, variables.nodeAffinity == d[side].?nodeAffinity.orValue({}))
        && variables.sides.exists(side, variables.nodeSelector == d[side].?nodeSelector.orValue({}))
        && variables.sides.exists(side, sets.contains(variables.tolerations, d[side].?tolerations.orValue([]))
        && variables.tolerations.all(t, t in d[side].?tolerations.orValue([])
        || (has(object.spec.runtimeClassName) && d.after.?tolerations.orValue([]).exists(wider,
        (!has(wider.key) || wider.?key == t.?key) && (!has(wider.effect) || wider.?effect == t.?effect)
        && (wider.?operator.orValue('') == 'Exists' || wider.?value == t.?value)))))
        && variables.spreadKeys == d.?spreadKeys.orValue([])
        && variables.labels[?'affinity.cozystack.io/workload'] == d.?labels[?'affinity.cozystack.io/workload'])
    - name: decision
      expression: variables.matches[0]
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !has(object.metadata.labels)
          ? [JSONPatch{op: 'add', path: '/metadata/labels', value: {'affinity.cozystack.io/replayed': 'pending'}}]
          : object.metadata.labels[?'affinity.cozystack.io/replayed'].orValue('') != 'pending'
          ? [JSONPatch{op: 'add', path: '/metadata/labels/affinity.cozystack.io~1replayed', value: 'pending'}]
          : variables.matches.size() == 0
          ? [JSONPatch{op: 'remove', path: '/metadata/labels/affinity.cozystack.io~1replayed'}]
          : [JSONPatch{op: 'add', path: '/metadata/labels/affinity.cozystack.io~1replayed', value: 'true'}]
          + variables.decision.?addLabels.orValue({}).map(k, !(k in variables.labels),
          JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey(k), value: variables.decision.addLabels[k]})
          + (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}])
          + (!has(variables.decision.record) ? [] :
          [JSONPatch{op: 'add', path: '/metadata/annotations/affinity.cozystack.io~1injected', value: variables.decision.record}])
          + (has(object.spec.affinity) || !has(variables.decision.after.nodeAffinity) ? [] : [JSONPatch{op: 'add', path: '/spec/affinity', value: {}}])
          + variables.decision.after.map(field,
          JSONPatch{op: 'add', path: (field == 'nodeAffinity' ? '/spec/affinity/' : '/spec/') + field, value: variables.decision.after[field]})
          + (has(object.spec.topologySpreadConstraints) ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: []}])
          + variables.decision.?addSpread.orValue([]).map(c, JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: c})
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: affinity-webhook-fail-static-replay
  labels:
    app.kubernetes.io/name: affinity-webhook
    app.kubernetes.io/instance: affinity-webhook
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: affinity-webhook-0.1.0
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: cozystack.io/v1alpha1
    kind: AffinityReplay
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - affinity-system
            - kube-system
        - key: cozystack.io/system
          operator: NotIn
          values:
            - "true"
    objectSelector: {"matchLabels":{"affinity.cozystack.io/replayed":"true"}}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
        scope: Namespaced
  matchConditions:
    - name: not-asked
      expression: >-
        !(has(object.metadata.annotations) && 'affinity.cozystack.io/asked' in object.metadata.annotations)
  variables:
    - name: labels
      expression: object.metadata.?labels.orValue({})
    - name: annotations
      expression: object.metadata.?annotations.orValue({})
    - name: nodeSelector
      expression: dyn(object.spec).?nodeSelector.orValue({})
    - name: nodeAffinity
      expression: dyn(object.spec).?affinity.?nodeAffinity.orValue({})
    - name: tolerations
      expression: dyn(object.spec).?tolerations.orValue([])
    - name: published
      expression: dyn(params).spec
    - name: current
      expression: >-
        !has(dyn(params).metadata.deletionTimestamp)
        && variables.published.settings.inject == namespaceObject.metadata.?labels[?'affinity.cozystack.io/inject'].optMap(value, value == 'true').orValue(false)
        && variables.published.settings.tenant == (namespaceObject.metadata.?labels[?'affinity.cozystack.io/tenant'].orValue('') == 'true')
        && variables.published.settings.defaultClass == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/default-class'].orValue('')
        && variables.published.settings.restricted == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].hasValue()
        && variables.published.settings.allowedClasses == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].orValue('')
    - name: candidates
      expression: >-
        !variables.current || !has(object.metadata.ownerReferences) || has(object.spec.nodeName)
        || 'affinity.cozystack.io/binary' in variables.annotations || 'kubernetes.io/config.mirror' in variables.annotations
        ? []
        : variables.published.owners[?object.metadata.ownerReferences[0].uid].orValue([]).filter(d,
        dyn(object.metadata.ownerReferences) == d.ownerReferences
        && variables.annotations[?'affinity.cozystack.io/class'].orValue('') == d.?class.orValue('')
        && ['helm.toolkit.fluxcd.io/name', 'helm.toolkit.fluxcd.io/namespace'].all(k, variables.labels[?k] == d.?labels[?k])
        && ['apps.cozystack.io/application.group', 'apps.cozystack.io/application.kind', 'apps.cozystack.io/application.name'].all(k,
        variables.labels[?k].or(d.?addLabels[?k]) == d.?addLabels[?k].or(d.?labels[?k])))
  validations:
    - expression: >-
        variables.candidates.exists(d, variables.nodeSelector == d.after.?nodeSelector.orValue({})
        && variables.nodeAffinity == d.after.?nodeAffinity.orValue({})
        && variables.tolerations == d.after.?tolerations.orValue([])
        && ['apps.cozystack.io/application.group', 'apps.cozystack.io/application.kind', 'apps.cozystack.io/application.name'].all(k, k in variables.labels || !d.?addLabels[?k].hasValue()))
      reason: Forbidden
      message: the affinity webhook did not answer, and none of its earlier decisions covers this Pod
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: affinity-webhook-fail-static-replay-writer
  labels:
    app.kubernetes.io/name: affinity-webhook
    app.kubernetes.io/instance: affinity-webhook
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: affinity-webhook-0.1.0
rules:
  - apiGroups: [cozystack.io]
    resources: [affinityreplays]
    verbs: [create, delete, get, list, update]
