{{/*
The first policy rejects a new value of affinity.cozystack.io/enforce other than audit, deny or
warn, from any user. An invalid value that was set before the policy existed counts as deny
(docs/adr/0005-unknown-mode.md), and the second policy warns everyone who writes in that
namespace. An update that keeps such a value is admitted, so that finalizers are not blocked.
*/}}
{{- $name := printf "%s-namespace-mode" (include "affinity-webhook.fullname" .) -}}
{{- $modes := include "affinity-webhook.modes" . | fromYamlArray | toJson -}}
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
  variables:
    - name: mode
      expression: "object.metadata.?labels[?'affinity.cozystack.io/enforce'].orValue('deny')"
    - name: before
      expression: "oldObject == null ? 'deny' : oldObject.metadata.?labels[?'affinity.cozystack.io/enforce'].orValue('deny')"
  validations:
    - expression: variables.mode in {{ $modes }} || variables.mode == variables.before
      reason: Invalid
      message: the value of label affinity.cozystack.io/enforce must be audit, deny or warn
      messageExpression: >-
        'label affinity.cozystack.io/enforce=' + variables.mode + ' is invalid: it must be audit, deny or warn'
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
    namespaceSelector:
      matchExpressions:
        - key: affinity.cozystack.io/enforce
          operator: Exists
        - key: affinity.cozystack.io/enforce
          operator: NotIn
          values:
            {{- include "affinity-webhook.modes" . | nindent 12 }}
        {{- include "affinity-webhook.exclusions" . | nindent 8 }}
    resourceRules:
      - apiGroups:
          - "*"
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - "*"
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
