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
{{- /*
A variable: the chart no longer puts the Pod's namespace in deny mode. When a value takes a namespace
out, the webhooks stop marking its Pods about a second before the API server reloads the bindings. Helm
updates the ConfigMap before both, so the policy reads the new scope from its annotations. The variable is
also true for the node agents that platformNamespaces.all skips.
*/}}
{{- define "affinity-webhook.namespaceLeftScope" -}}
- name: leftScope
  expression: >-
    request.namespace in params.metadata.?annotations[?'affinity-webhook/excluded-namespaces'].orValue('').split(',')
    || (!('affinity.cozystack.io/enforce' in namespaceObject.metadata.labels)
    && params.metadata.?annotations[?'affinity-webhook/platform-deny-labels'].optMap(selected,
    !namespaceObject.metadata.labels.exists(k, k in selected.split(',') || k + '=' + namespaceObject.metadata.labels[k] in selected.split(','))).orValue(false))
    {{- if and .Values.platformNamespaces.all (not .Values.platformNamespaces.labelKey) }}
    || {{ include "affinity-webhook.isSkippedNodeAgent" . }}
    {{- end }}
{{- end }}
{{- /* The labels that put a namespace in deny mode through platformNamespaces: "key" or "key=a,key=b". */}}
{{- define "affinity-webhook.platformDenyLabels" -}}
{{- $platform := .Values.platformNamespaces }}
{{- if eq (include "affinity-webhook.allMode" .) "deny" }}
{{- "kubernetes.io/metadata.name" }}
{{- else if and $platform.labelKey (eq (include "affinity-webhook.platformMode" .) "deny") }}
{{- $pairs := list }}
{{- range $platform.labelValues }}{{ $pairs = append $pairs (printf "%s=%s" $platform.labelKey .) }}{{ end }}
{{- join "," $pairs | default $platform.labelKey }}
{{- end }}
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
{{- $_ = set $spec "variables" (concat $spec.variables (include "affinity-webhook.namespaceLeftScope" . | fromYamlArray)) }}
{{- range $spec.validations }}
{{- $_ = set . "expression" (printf "variables.leftScope || (%s)" .expression) }}
{{- $_ = set . "message" (print "the affinity webhook did not answer; " .message) }}
{{- end }}
{{- $_ = set (first $spec.validations) "message" "the affinity webhook did not answer, and failStatic does not cover this Pod; run: affinityctl status" }}
{{- /* The validating webhook receives every update that matters, and fails closed. */}}
{{- $_ = set (first $spec.matchConstraints.resourceRules) "operations" (list "CREATE") }}
{{- $_ = set $spec.matchConstraints "namespaceSelector" dict }}
{{- /* The API server needs the parameter before it evaluates a match condition, but not for a selector. */}}
{{- $unmarked := dict "key" "webhook.affinity.cozystack.io/asked" "operator" "DoesNotExist" }}
{{- $_ = set $spec.matchConstraints "objectSelector" (dict "matchExpressions" (list $unmarked)) }}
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
  annotations:
    affinity-webhook/excluded-namespaces: {{ include "affinity-webhook.excludedNames" . | fromJsonArray | join "," | quote }}
    affinity-webhook/platform-deny-labels: {{ include "affinity-webhook.platformDenyLabels" . | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  # The leader publishes the selectors that the fail-static policy reads while the server is down.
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
