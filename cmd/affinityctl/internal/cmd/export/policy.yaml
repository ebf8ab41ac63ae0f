# The spec of a ValidatingAdmissionPolicy that admits only Pods that satisfy every class in their
# namespace. The parameter ConfigMap maps each namespace to the nodeSelector that its Pods need:
# comma-separated key=value pairs, with | between alternatives. After a semicolon follow the taint
# keys of exclusive classes, which its Pods must not tolerate.
failurePolicy: Fail
paramKind:
  apiVersion: v1
  kind: ConfigMap
matchConstraints:
  matchPolicy: Equivalent
  resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      resources: [pods]
      scope: Namespaced
matchConditions:
  # A mirror Pod created by a node represents a static Pod that is already running.
  - name: not-a-mirror-pod-made-by-a-node
    expression: >-
      !(has(object.metadata.annotations) && 'kubernetes.io/config.mirror' in object.metadata.annotations
      && has(request.userInfo.groups) && 'system:nodes' in request.userInfo.groups)
  - name: created-or-tolerations-changed
    expression: request.operation == 'CREATE' || object.spec.?tolerations != oldObject.spec.?tolerations
variables:
  - name: entry
    expression: params.?data[?request.namespace].orValue('none').split(';')
  - name: selectors
    expression: variables.entry[0]
  - name: reserved
    expression: "variables.entry.size() > 1 && variables.entry[1] != '' ? variables.entry[1].split(',') : []"
  # Only the tolerations of an existing Pod are checked.
  - name: exists
    expression: request.operation != 'CREATE'
  - name: pairs
    expression: >-
      has(object.spec.nodeSelector) ? object.spec.nodeSelector.map(k, k + '=' + object.spec.nodeSelector[k]) : []
validations:
  - expression: variables.exists || variables.selectors != 'none'
    reason: Forbidden
    message: >-
      only the affinity webhook can validate this Pod: no single nodeSelector
      satisfies the AffinityClasses of all applications in its namespace, or classes are injected there
  - expression: "variables.exists || !(has(object.metadata.annotations) && 'affinity.cozystack.io/binary' in object.metadata.annotations)"
    reason: Forbidden
    message: only the affinity webhook can validate the annotation affinity.cozystack.io/binary
  - expression: "variables.exists || !(has(object.metadata.annotations) && 'kubernetes.io/config.mirror' in object.metadata.annotations)"
    reason: Forbidden
    message: only the affinity webhook can validate a mirror Pod that was not created by a node
  # Such a release may have a class that no application in this namespace has.
  - expression: variables.exists || object.metadata.?labels[?'helm.toolkit.fluxcd.io/namespace'].orValue(request.namespace) == request.namespace
    reason: Forbidden
    message: only the affinity webhook can validate a Pod whose labels name a HelmRelease in another namespace
  - expression: variables.exists || (variables.selectors == '' && variables.reserved.size() == 0) || !has(object.spec.nodeName)
    reason: Forbidden
    message: only the affinity webhook can validate a Pod with spec.nodeName
  - expression: >-
      variables.exists || variables.selectors == 'none'
      || variables.selectors.split('|').exists(one, one == '' || one.split(',').all(pair, pair in variables.pairs))
    reason: Forbidden
    message: spec.nodeSelector does not satisfy the AffinityClasses used in its namespace
    messageExpression: >-
      'without the affinity webhook, spec.nodeSelector of a Pod in this namespace must contain: '
      + variables.selectors.replace('|', ' or ').replace(',', ', ')
  - expression: variables.exists || object.metadata.?annotations[?'affinity.cozystack.io/class'].orValue('') == ''
    reason: Forbidden
    message: only the affinity webhook can validate a Pod that names a class in the annotation affinity.cozystack.io/class
  - expression: >-
      variables.reserved.size() == 0 || !has(object.spec.tolerations)
      || object.spec.tolerations.all(t, t.?key.orValue('') != '' && !(t.key in variables.reserved))
    reason: Forbidden
    message: only the affinity webhook can validate a Pod that tolerates the taint of reserved nodes
