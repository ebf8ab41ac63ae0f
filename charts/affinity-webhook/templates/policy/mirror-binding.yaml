{{/*
The API server gives a Pod the annotations of its binding, and nobody is asked about the Pod
then. No kubelet holds a mirror Pod to its constraints, and no scheduler makes one. Nor
does anybody hold a binding to them: the Pod takes the room of its node until the kubelet has it
stored as failed, which a label of the binding can prevent. And kube-scheduler keeps the room of
whatever node a Pod's status nominates. So a tenant neither binds nor nominates, in the
namespaces that deny: they are selected as for the webhooks.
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
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [bindings, pods/binding]
        scope: Namespaced
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods/status]
        scope: Namespaced
  matchConditions:
    - name: binds-or-nominates
      expression: >-
        request.operation == 'CREATE'
        || (has(dyn(object).status.nominatedNodeName)
        && dyn(object).status.?nominatedNodeName != dyn(oldObject).status.?nominatedNodeName)
  variables:
    - name: tenant
      expression: request.namespace.startsWith('tenant-') || 'affinity.cozystack.io/tenant' in namespaceObject.metadata.labels
  validations:
    - expression: "!object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()"
      reason: Forbidden
      message: "a binding makes no mirror Pod: leave out the annotation kubernetes.io/config.mirror, which is for nodes to write"
    - expression: >-
        request.operation != 'CREATE' || !variables.tenant
        || authorizer.group('').resource('pods').subresource('binding').check('create').allowed()
        || authorizer.group('').resource('bindings').check('create').allowed()
      reason: Forbidden
      message: a Pod of a tenant is bound only by who may bind Pods in the whole cluster, as a scheduler may
    - expression: >-
        request.operation == 'CREATE' || !variables.tenant
        || authorizer.group('').resource('pods').subresource('status').check('patch').allowed()
        || authorizer.group('').resource('pods').subresource('status').check('update').allowed()
      reason: Forbidden
      message: a node is nominated for a Pod of a tenant only by who may write pods/status in the whole cluster, as a scheduler may
{{- $scopes := dict "" (include "affinity-webhook.inMode" (dict "root" . "mode" "deny")) }}
{{- if and .Values.platformNamespaces.labelKey (eq .Values.platformNamespaces.mode "deny") }}
{{- $scopes = set $scopes "-platform" (include "affinity-webhook.platform" .) }}
{{- end }}
{{- range $suffix, $selector := $scopes }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}{{ $suffix }}
  labels:
    {{- include "affinity-webhook.labels" $ | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions:
    - Deny
  matchResources:
    namespaceSelector:
      {{- $selector | nindent 6 }}
{{- end }}
