{{- /*
A validation that rejects a Pod if its Namespace has changed since the leader computed its entry.
The last field of an entry holds the annotations from that time.
*/}}
{{- define "affinity-webhook.namespaceUnchanged" -}}
- expression: >-
    variables.selectors == 'none'
    || (!{{ include "affinity-webhook.namespaceInjects" . }}
    && (variables.entry.size() > 2 ? variables.entry[2] : '')
    == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/default-class'].orValue('')
    + namespaceObject.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].optMap(list, '/' + list).orValue(''))
  reason: Forbidden
  message: >-
    only the affinity webhook can validate this Pod: the class settings of its namespace
    have changed since the webhook last ran
{{- end }}
{{- if .Values.failStatic }}
{{- /*
Validates Pods in deny mode that the mutating webhook did not mark, because the server was down
when they were created. The validating webhook handles marked Pods and fails closed. The policy's
only input is the ConfigMap below, which the leader keeps current and which outlasts an outage.
A Pod on which a decision was replayed is validated by the policy in replay.yaml instead.
*/}}
{{- $name := printf "%s-fail-static" (include "affinity-webhook.fullname" .) }}
{{- $spec := .Files.Get "files/static/policy.yaml" | fromYaml }}
{{- $asked := dict "name" "not-asked" "expression" (printf "!(%s)" (include "affinity-webhook.asked" .)) }}
{{- if include "affinity-webhook.replays" . }}
{{- $_ := set $asked "expression" (printf "%s && object.metadata.?labels[?'affinity.cozystack.io/replayed'].orValue('') != 'true'" $asked.expression) }}
{{- end }}
{{- $_ := set $spec "matchConditions" (append $spec.matchConditions $asked) }}
{{- $_ = set $spec "validations" (concat $spec.validations (include "affinity-webhook.namespaceUnchanged" . | fromYamlArray)) }}
{{- range $spec.validations }}{{ $_ = set . "message" (print "the affinity webhook did not answer; " .message) }}{{ end }}
{{- $_ = set (first $spec.validations) "message" "the affinity webhook did not answer, and failStatic does not cover this Pod; run: affinityctl status" }}
{{- /* The validating webhook receives every update that matters, and fails closed. */}}
{{- $_ = set (first $spec.matchConstraints.resourceRules) "operations" (list "CREATE") }}
{{- range list "namespaceSelector" "objectSelector" }}{{ $_ = set $spec.matchConstraints . dict }}{{ end }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- $root := . }}
{{- range $suffix, $selector := include "affinity-webhook.denyScopes" . | fromJson }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}{{ $suffix }}
  labels:
    {{- include "affinity-webhook.labels" $root | nindent 4 }}
spec:
  policyName: {{ $name }}
  paramRef:
    name: {{ $name }}
    namespace: {{ $root.Release.Namespace }}
    parameterNotFoundAction: Deny
  validationActions:
    - Deny
  matchResources:
    {{- include "affinity-webhook.matchResources" $selector | nindent 4 }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - {{ $name }}
    verbs:
      - get
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "affinity-webhook.fullname" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
