{{/*
The first policy rejects invalid values of the labels enforce and inject and of the annotations
default-class and allowed-classes, from any user. An update that keeps an invalid value is admitted,
so that finalizers are not blocked. An invalid mode that was set before the policy existed counts as
deny, and the second policy warns everyone who writes in that namespace. affinityctl audit and the
metric affinity_unknown_mode report it too.

Any value other than audit and warn counts as deny, including "off" and an empty value, because a typo must not
silently disable enforcement. If the namespace were unchecked or in audit mode instead, a typo would let a
tenant leave its allowed classes. An unknown value can be set only while the chart's admission policies are
absent, so an unauthorized user may have set it. Pod Security treats an unknown level as restricted for the same
reason. The mode of platformNamespaces is no fallback either: it applies only to some namespaces, so the same
typo would mean different things in different namespaces.

A forced apply deletes the namespace after status 422, and Flux also does so if the message calls something immutable.
The reason is therefore Forbidden, and a value with that word gets the fixed message instead of being quoted. A failed
expression gives 422 too, so the list of classes is read only up to one name past its limit, which bounds the cost.
*/}}
{{- $name := printf "%s-namespace-mode" (include "affinity-webhook.fullname" .) -}}
{{- $modes := list "audit" "deny" "warn" | toJson -}}
{{- $className := "'^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$'" -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - namespaces
          - namespaces/status
          - namespaces/finalize
        scope: Cluster
  variables:
    - name: mode
      expression: "object.metadata.?labels[?'affinity.cozystack.io/enforce'].orValue('deny')"
    - name: before
      expression: "oldObject == null ? 'deny' : oldObject.metadata.?labels[?'affinity.cozystack.io/enforce'].orValue('deny')"
    - name: inject
      expression: "object.metadata.?labels[?'affinity.cozystack.io/inject'].orValue('false')"
    - name: defaultClass
      expression: "object.metadata.?annotations[?'affinity.cozystack.io/default-class'].orValue('')"
    - name: restricted
      expression: "object.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].hasValue()"
    {{- /* A name starts at a character that is neither a comma nor removed by trim. */}}
    - name: allowed
      expression: >-
        object.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].orValue('')
        .findAll(r'[^,\s\v\x85\pZ][^,]*', 257).map(name, name.trim())
    {{- range $variable, $key := dict "sameDefault" "default-class" "sameAllowed" "allowed-classes" }}
    - name: {{ $variable }}
      expression: >-
        oldObject != null && object.metadata.?annotations[?'affinity.cozystack.io/{{ $key }}']
        == oldObject.metadata.?annotations[?'affinity.cozystack.io/{{ $key }}']
    {{- end }}
  validations:
    - expression: variables.mode in {{ $modes }} || variables.mode == variables.before
      reason: Forbidden
      message: the value of label affinity.cozystack.io/enforce must be audit, deny or warn
      messageExpression: >-
        'label affinity.cozystack.io/enforce=' + variables.mode + ' is invalid: it must be audit, deny or warn'
    - expression: >-
        variables.inject in ['true', 'false']
        || (oldObject != null && oldObject.metadata.?labels[?'affinity.cozystack.io/inject'].orValue('false') == variables.inject)
      reason: Forbidden
      message: the value of label affinity.cozystack.io/inject must be true or false
      messageExpression: >-
        'label affinity.cozystack.io/inject=' + variables.inject + ' is invalid: it must be true or false'
    - expression: variables.sameDefault || variables.defaultClass == '' || variables.defaultClass.matches({{ $className }})
      reason: Forbidden
      message: annotation affinity.cozystack.io/default-class must be the name of one AffinityClass, such as dc1
      messageExpression: >-
        variables.defaultClass.contains('immutable') ? ''
        : 'annotation affinity.cozystack.io/default-class="' + variables.defaultClass
        + '" is invalid: it must be the name of one AffinityClass, such as dc1'
    - expression: variables.sameAllowed || variables.allowed.size() <= 256
      reason: Forbidden
      message: annotation affinity.cozystack.io/allowed-classes may list at most 256 classes
    - expression: variables.sameAllowed || variables.allowed.all(name, name.matches({{ $className }}))
      reason: Forbidden
      message: annotation affinity.cozystack.io/allowed-classes must be names of AffinityClasses separated by commas, such as dc1,dc2
      messageExpression: >-
        variables.allowed.exists(name, name.contains('immutable')) ? ''
        : 'annotation affinity.cozystack.io/allowed-classes is invalid: "'
        + variables.allowed.filter(name, !name.matches({{ $className }}))[0]
        + '" is not a class name; list names separated by commas, such as dc1,dc2'
    - expression: >-
        (variables.sameDefault && variables.sameAllowed)
        || variables.defaultClass == '' || !variables.restricted || variables.defaultClass in variables.allowed
      reason: Forbidden
      message: annotation affinity.cozystack.io/default-class must name a class in affinity.cozystack.io/allowed-classes
      messageExpression: >-
        variables.defaultClass.contains('immutable') ? ''
        : 'annotation affinity.cozystack.io/default-class=' + variables.defaultClass
        + ' is not in affinity.cozystack.io/allowed-classes; change the default in the same request, or add it to that list'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-warning
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector:
      matchExpressions:
        - key: affinity.cozystack.io/enforce
          operator: Exists
        - key: affinity.cozystack.io/enforce
          operator: NotIn
          values: {{ $modes }}
        {{- include "affinity-webhook.exclusions" . | nindent 8 }}
    resourceRules:
      - apiGroups:
          {{- ternary (list "" "apps" "batch") (list "*") .Values.gkeAutopilot | toYaml | nindent 10 }}
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          {{- ternary (list "pods" "daemonsets" "deployments" "statefulsets" "cronjobs" "jobs") (list "*") .Values.gkeAutopilot | toYaml | nindent 10 }}
        scope: Namespaced
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - UPDATE
        resources:
          - namespaces
        scope: Cluster
  matchConditions:
    - name: not-by-kubernetes-itself
      expression: >-
        !['system:serviceaccount:kube-system:', 'system:node:', 'system:kube-', 'system:apiserver']
        .exists(p, request.userInfo.username.startsWith(p))
  validations:
    - expression: "false"
      message: >-
        the namespace's label affinity.cozystack.io/enforce has an invalid value, which counts as deny:
        ask a cluster administrator to set it to audit, deny or warn
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-warning
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-warning
  validationActions:
    - Warn
