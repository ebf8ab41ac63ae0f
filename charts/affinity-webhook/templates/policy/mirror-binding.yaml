{{/*
Closes three ways to occupy a node outside a Pod's class without a Pod admission request. It
applies to namespaces in deny mode. A namespace with its own list of allowed classes counts as a
tenant's. With reservedNodes.mode: deny, it applies to every namespace that is not excluded, as to a tenant's.
1. The API server copies a Binding's annotations to the Pod, and the kubelet does not check the
   constraints of a mirror Pod. So no Binding may carry the mirror annotation.
2. Nothing checks a Binding against the Pod's constraints. The Pod uses the node's capacity until
   the kubelet marks it Failed, which a label on the Binding can prevent. So tenants may not bind.
3. kube-scheduler reserves capacity on a Pod's nominated node. So tenants may not nominate.
*/}}
{{- $name := printf "%s-mirror-binding" (include "affinity-webhook.fullname" .) -}}
{{- $scopes := dict -}}
{{- range include "affinity-webhook.scopes" . | fromJsonArray }}{{ if .enforces }}{{ $_ := set $scopes .name .selector }}{{ end }}{{ end -}}
{{- $everywhere := eq (include "affinity-webhook.reservedNodesMode" .) "deny" -}}
{{- if $everywhere -}}
{{- $_ := set $scopes "" (dict "matchExpressions" (include "affinity-webhook.exclusions" . | fromYamlArray) | toYaml) -}}
{{- end -}}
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
      {{- if $everywhere }}
      expression: "true"
      {{- else }}
      expression: >-
        request.namespace.startsWith('tenant-') || 'affinity.cozystack.io/tenant' in namespaceObject.metadata.labels
        || namespaceObject.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].hasValue()
      {{- end }}
  validations:
    - expression: "!object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()"
      reason: Forbidden
      message: "a Binding may not set the annotation kubernetes.io/config.mirror: only a node may create a mirror Pod"
    - expression: >-
        request.operation != 'CREATE' || !variables.tenant
        || authorizer.group('').resource('pods').subresource('binding').check('create').allowed()
        || authorizer.group('').resource('bindings').check('create').allowed()
      reason: Forbidden
      message: binding a tenant's Pod to a node requires cluster-wide permission to create pods/binding, as a scheduler has
    - expression: >-
        request.operation == 'CREATE' || !variables.tenant
        || authorizer.group('').resource('pods').subresource('status').check('patch').allowed()
        || authorizer.group('').resource('pods').subresource('status').check('update').allowed()
      reason: Forbidden
      message: setting status.nominatedNodeName on a tenant's Pod requires cluster-wide permission to update pods/status, as a scheduler has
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
    {{- include "affinity-webhook.matchResources" $selector | nindent 4 }}
{{- end }}
