{{/*
The API server gives a Pod the annotations of its binding, and nobody is asked about the Pod
then. No kubelet holds a mirror Pod to its constraints, and no scheduler makes one. Nor
does anybody hold a binding to them: the Pod takes the room of its node until the kubelet has it
stored as failed, which a label of the binding can prevent. So a tenant binds nothing.
*/}}
{{- $name := printf "%s-mirror-binding" (include "affinity-webhook.fullname" .) -}}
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
    namespaceSelector:
      matchExpressions:
        {{- include "affinity-webhook.exclusions" . | nindent 8 }}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [bindings, pods/binding]
        scope: Namespaced
  validations:
    - expression: "!object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()"
      reason: Forbidden
      message: "a binding makes no mirror Pod: leave out the annotation kubernetes.io/config.mirror, which is for nodes to write"
    - expression: >-
        namespaceObject.metadata.?labels[?'affinity.cozystack.io/enforce'].orValue('warn') in ['audit', 'warn']
        || !(request.namespace.startsWith('tenant-') || 'affinity.cozystack.io/tenant' in namespaceObject.metadata.labels)
        || authorizer.group('').resource('pods').subresource('binding').check('create').allowed()
        || authorizer.group('').resource('bindings').check('create').allowed()
      reason: Forbidden
      message: a Pod of a tenant is bound only by who may bind Pods in the whole cluster, as a scheduler may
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
