# The spec of a ValidatingAdmissionPolicy that lets in what no class can have against it. Its
# parameter says, by namespace, which pairs a Pod's nodeSelector must have for that:
# key=value by commas, and | between those of which one is enough.
failurePolicy: Fail
paramKind:
  apiVersion: v1
  kind: ConfigMap
matchConstraints:
  matchPolicy: Equivalent
  resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [pods]
      scope: Namespaced
matchConditions:
  # Of a Pod that runs already, made by the node that runs it.
  - name: not-a-mirror-pod-made-by-a-node
    expression: >-
      !(has(object.metadata.annotations) && 'kubernetes.io/config.mirror' in object.metadata.annotations
      && has(request.userInfo.groups) && 'system:nodes' in request.userInfo.groups)
variables:
  - name: selectors
    expression: params.?data[?request.namespace].orValue('none')
  - name: pairs
    expression: >-
      has(object.spec.nodeSelector) ? object.spec.nodeSelector.map(k, k + '=' + object.spec.nodeSelector[k]) : []
validations:
  - expression: variables.selectors != 'none'
    reason: Forbidden
    message: >-
      only the affinity webhook can tell whether this Pod keeps its AffinityClass: no nodeSelector
      keeps those of all applications of its namespace
  - expression: "!(has(object.metadata.annotations) && 'affinity.cozystack.io/binary' in object.metadata.annotations)"
    reason: Forbidden
    message: only the affinity webhook can judge the annotation affinity.cozystack.io/binary
  - expression: "!(has(object.metadata.annotations) && 'kubernetes.io/config.mirror' in object.metadata.annotations)"
    reason: Forbidden
    message: only the affinity webhook can judge a mirror Pod that no node has made
  # Its class may be one that no application of this namespace has.
  - expression: object.metadata.?labels[?'helm.toolkit.fluxcd.io/namespace'].orValue(request.namespace) == request.namespace
    reason: Forbidden
    message: only the affinity webhook can judge a Pod whose labels name a HelmRelease of another namespace
  - expression: variables.selectors == '' || !has(object.spec.nodeName)
    reason: Forbidden
    message: only the affinity webhook can judge a Pod with spec.nodeName
  - expression: >-
      variables.selectors == 'none'
      || variables.selectors.split('|').exists(one, one == '' || one.split(',').all(pair, pair in variables.pairs))
    reason: Forbidden
    message: spec.nodeSelector lacks what keeps the AffinityClasses of its namespace
    messageExpression: >-
      'without the affinity webhook a Pod of this namespace must have in spec.nodeSelector: '
      + variables.selectors.replace('|', ' or ').replace(',', ', ')
