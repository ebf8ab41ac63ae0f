{{/*
The labels of a namespace decide whether its Pods are judged. This policy is
evaluated by the API server itself: it holds while the server is away. Status and
finalize are listed because labels can be changed through them, too. Who has every
right in a namespace can delete it without its finalizer, which leaves its RoleBindings, and
by these apply it anew, without labels: so the right to create one must not come from within it.
Every replica holds the labels of each namespace, so their number has a bound.
*/}}
{{- $name := printf "%s-namespace-labels" (include "affinity-webhook.fullname" .) -}}
{{- $keys := list "affinity.cozystack.io/enforce" "affinity.cozystack.io/tenant" "cozystack.io/system" -}}
{{- with .Values.platformNamespaces.labelKey }}{{ $keys = append $keys . | uniq }}{{ end -}}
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
  matchConditions:
    - name: by-somebody-who-is-not-named
      expression: >-
        !(request.userInfo.username in {{ toJson .Values.namespaceLabels.users }})
        && !(has(request.userInfo.groups)
        && request.userInfo.groups.exists(g, g in {{ toJson .Values.namespaceLabels.groups }}))
  variables:
    - name: before
      expression: >-
        oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}
    - name: after
      expression: >-
        has(object.metadata.labels) ? object.metadata.labels : {}
    - name: changed
      expression: >-
        {{ toJson $keys }}.filter(k,
        (k in variables.before) != (k in variables.after)
        || (k in variables.before && variables.before[k] != variables.after[k]))
  validations:
    - expression: variables.changed.size() == 0
      reason: Forbidden
      message: the labels that decide which Pods are judged are changed only by the users and groups that the policy names
      messageExpression: >-
        'label ' + variables.changed.join(', ')
        + ' decides which Pods are judged: only the users and groups that the policy names may set, change or remove it'
    - expression: >-
        request.operation != 'CREATE'
        || authorizer.group('').resource('namespaces').name(object.metadata.name).check('create').allowed()
      reason: Forbidden
      message: a namespace is made only by who may create namespaces, not by a right that is left in one of its name
    - expression: variables.after.size() <= 1024 || variables.after.size() <= variables.before.size()
      reason: Forbidden
      message: a namespace is given no more than 1,024 labels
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
