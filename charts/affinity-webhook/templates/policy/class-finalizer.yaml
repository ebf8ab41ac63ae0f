{{/*
The server patches AffinityClasses to add and remove its in-use finalizer. RBAC cannot limit a
patch to one field, so this policy does. The API server evaluates it, so it also restricts a
compromised server. The other ignored metadata fields are written by the API server.
*/}}
{{- $name := printf "%s-class-finalizer" (include "affinity-webhook.fullname" .) -}}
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
          - cozystack.io
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - affinityclasses
        scope: Cluster
  matchConditions:
    - name: by-the-server
      expression: {{ include "affinity-webhook.byTheServer" . }}
  variables:
    - name: update
      expression: request.operation == 'UPDATE'
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
    - name: heldBefore
      expression: "has(variables.before.metadata.finalizers) ? variables.before.metadata.finalizers : dyn([])"
    - name: heldAfter
      expression: "has(variables.after.metadata.finalizers) ? variables.after.metadata.finalizers : dyn([])"
    - name: changed
      expression: >-
        {{- include "affinity-webhook.changedKeys" (list "variables.before" "variables.after" "" (list "metadata")) | nindent 8 }} +
        {{- include "affinity-webhook.changedKeys" (list "variables.before.metadata" "variables.after.metadata" "metadata." (list "finalizers" "generation" "managedFields" "resourceVersion")) | nindent 8 }} +
        (variables.heldBefore.filter(f, !(f in variables.heldAfter)) + variables.heldAfter.filter(f, !(f in variables.heldBefore)))
        .filter(f, f != 'affinity.cozystack.io/in-use').map(f, 'metadata.finalizers ' + f)
  validations:
    - expression: variables.update
      reason: Forbidden
      message: the affinity webhook may not create or delete AffinityClasses
    - expression: "!variables.update || variables.changed.size() == 0"
      reason: Forbidden
      message: the affinity webhook may change only its own finalizer on an AffinityClass
      messageExpression: >-
        'the affinity webhook may change only its own finalizer on an AffinityClass, not ' + variables.changed.join(', ')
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
