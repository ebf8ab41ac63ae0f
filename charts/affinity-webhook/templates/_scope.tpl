{{/*
Selectors, match conditions and rules for the webhooks. They are defined once so that all entries agree.

The names of an entry's match conditions must not depend on a value, and a released name must not be
removed. The API server merges conditions by name, and keeps one that another field manager owns, so a
condition that is no longer rendered can stay and skip the webhook. Render it as "true" instead.
*/}}

{{/* The values of affinity.cozystack.io/enforce that the server knows. */}}
{{- define "affinity-webhook.modes" -}}
- audit
- deny
- warn
{{- end }}

{{/*
Namespaces that are never governed. The API server sets kubernetes.io/metadata.name, so it cannot
be forged. A namespace without the cozystack.io/system label passes NotIn.
*/}}
{{- define "affinity-webhook.exclusions" -}}
- key: kubernetes.io/metadata.name
  operator: NotIn
  values:
    {{- list "kube-system" .Release.Namespace | concat .Values.excludedNamespaces | uniq | sortAlpha | toYaml | nindent 4 }}
- key: cozystack.io/system
  operator: NotIn
  values:
    - "true"
{{- end }}

{{/* Namespaces that have the enforce label, with any value. An unknown value counts as deny. */}}
{{- define "affinity-webhook.optedIn" -}}
matchExpressions:
  - key: affinity.cozystack.io/enforce
    operator: Exists
  {{- include "affinity-webhook.exclusions" . | nindent 2 }}
{{- end }}

{{/*
The namespaces of one mode. The server learns the mode from the URL path, so it uses the mode by
which the API server selected the webhook and not a cached one.
*/}}
{{- define "affinity-webhook.inMode" -}}
matchExpressions:
  - key: affinity.cozystack.io/enforce
    {{- if eq .mode "deny" }}
    operator: Exists
  - key: affinity.cozystack.io/enforce
    operator: NotIn
    values:
      {{- without (include "affinity-webhook.modes" .root | fromYamlArray) "deny" | toYaml | nindent 6 }}
    {{- else }}
    operator: In
    values:
      - {{ .mode }}
    {{- end }}
  {{- include "affinity-webhook.exclusions" .root | nindent 2 }}
{{- end }}

{{/*
The namespaces that platformNamespaces selects, without those that have the enforce label, so
that nothing is reviewed twice.
*/}}
{{- define "affinity-webhook.platform" -}}
matchExpressions:
  {{- include "affinity-webhook.platformLabel" . | nindent 2 }}
  - key: affinity.cozystack.io/enforce
    operator: DoesNotExist
  {{- include "affinity-webhook.exclusions" . | nindent 2 }}
{{- end }}

{{/*
The matchResources of a policy binding. Takes the rendered namespaceSelector. Server-side apply
compares matchResources and matchConstraints as a whole, so the chart renders their defaults.
*/}}
{{- define "affinity-webhook.matchResources" -}}
matchPolicy: Equivalent
objectSelector: {}
namespaceSelector:
  {{- . | nindent 2 }}
{{- end }}

{{/* A CEL expression for admission policies: platformNamespaces selects the object's namespace. */}}
{{- define "affinity-webhook.hasPlatformLabel" -}}
{{- with .Values.platformNamespaces -}}
{{- if .all }}true{{ else -}}
{{ toJson .labelKey }} in namespaceObject.metadata.labels
{{- if .labelValues }} && namespaceObject.metadata.labels[{{ toJson .labelKey }}] in {{ toJson .labelValues }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The selector requirement that a namespace has the platform's label. */}}
{{- define "affinity-webhook.platformLabel" -}}
- key: {{ .Values.platformNamespaces.labelKey }}
  {{- if .Values.platformNamespaces.labelValues }}
  operator: In
  values:
    {{- toYaml .Values.platformNamespaces.labelValues | nindent 4 }}
  {{- else }}
  operator: Exists
  {{- end }}
{{- end }}

{{/*
The governed namespaces, as a list of disjoint scopes: one for each mode, one for the platform's label,
and one for platformNamespaces.all. A scope has a suffix for the webhook's name, a suffix for its path, a
namespaceSelector, whether it enforces, and whether its mode is a value. Only scopes that enforce fail
closed. The last scope also has CEL expressions for the Pods and workloads that it skips.
*/}}
{{- define "affinity-webhook.scopes" -}}
{{- $scopes := list }}
{{- range $mode := list "deny" "warn" "audit" }}
{{- $scopes = append $scopes (dict "name" (include "affinity-webhook.modeName" $mode) "path" (include "affinity-webhook.modePath" $mode)
  "selector" (include "affinity-webhook.inMode" (dict "root" $ "mode" $mode)) "enforces" (eq $mode "deny")) }}
{{- end }}
{{- if .Values.platformNamespaces.labelKey }}
{{- $mode := include "affinity-webhook.platformMode" . }}
{{- $scopes = append $scopes (dict "name" "-platform" "path" (include "affinity-webhook.modePath" $mode)
  "selector" (include "affinity-webhook.platform" .) "enforces" (eq $mode "deny") "byValue" true) }}
{{- end }}
{{- with $mode := include "affinity-webhook.allMode" . }}
{{- $scopes = append $scopes (dict "name" "-all" "path" (include "affinity-webhook.modePath" $mode)
  "selector" (include "affinity-webhook.unlabelled" $) "enforces" (eq $mode "deny") "byValue" true
  "agentPod" (include "affinity-webhook.isNodeAgent" $)
  "agentWorkload" (include "affinity-webhook.isClasslessAgentSet" $)) }}
{{- end }}
{{- toJson $scopes }}
{{- end }}

{{/* The suffixes of a path and of a webhook name for a mode. Deny has none. */}}
{{- define "affinity-webhook.modePath" -}}
{{- if ne . "deny" }}/{{ . }}{{ end -}}
{{- end }}
{{- define "affinity-webhook.modeName" -}}
{{- if ne . "deny" }}-{{ . }}{{ end -}}
{{- end }}

{{/*
Skips mirror Pods. The static Pod already runs, so a denial would only hide it. Anyone can write
the annotation, so it counts only when a node creates the Pod.
*/}}
{{- define "affinity-webhook.notAMirror" -}}
- name: not-a-mirror-pod-made-by-a-node
  expression: >-
    !(request.operation == 'CREATE' && has(object.metadata.annotations)
    && 'kubernetes.io/config.mirror' in object.metadata.annotations
    && has(request.userInfo.groups)
    && 'system:nodes' in request.userInfo.groups)
{{- end }}

{{/*
Matches a new Pod, and an update that removes the last scheduling gate, changes the binary-affinity
annotation or changes the tolerations. A new toleration may open the nodes of an exclusive class.
With failStatic, a new Pod that the mutating webhook did not mark is left to the admission policy.
*/}}
{{- define "affinity-webhook.finalPod" -}}
{{ include "affinity-webhook.notAMirror" . }}
- name: asked-when-it-was-created
  {{- if .Values.failStatic }}
  expression: request.operation != 'CREATE' || {{ include "affinity-webhook.asked" . }}
  {{- else }}
  expression: "true"
  {{- end }}
- name: created-or-ungated-or-binary-changed
  expression: >-
    request.operation == 'CREATE'
    || (has(oldObject.spec.schedulingGates) && oldObject.spec.schedulingGates.size() > 0
    && (!has(object.spec.schedulingGates) || object.spec.schedulingGates.size() == 0))
    || object.metadata.?annotations[?'affinity.cozystack.io/binary'] != oldObject.metadata.?annotations[?'affinity.cozystack.io/binary']
    || object.spec.?tolerations != oldObject.spec.?tolerations
{{- /* An earlier name of the condition above. If left behind, it would skip changes of tolerations. */}}
- name: created-or-ready-to-be-scheduled-or-asking-anew
  expression: "true"
{{- end }}

{{/* A CEL expression: the Pod has a binary-affinity annotation. */}}
{{- define "affinity-webhook.hasBinaryAffinity" -}}
object.metadata.?annotations[?'affinity.cozystack.io/binary'].hasValue()
{{- end }}

{{/* A CEL expression: the HelmRelease names a class, in its annotation or its values. */}}
{{- define "affinity-webhook.releaseNamesClass" -}}
object.metadata.?annotations[?'affinity.cozystack.io/class'].orValue('') != ''
|| (type(object.?spec.?values.orValue(0)) == type({}) && 'affinityClass' in object.spec.values
&& object.spec.values.affinityClass != null && object.spec.values.affinityClass != '')
{{- end }}

{{/*
A CEL expression: the mutating webhook has marked the Pod, so the server was up. A forged mark
gains nothing, because the validating webhook then evaluates the Pod and fails closed. Either half
of the mark counts: the label keeps a Pod out of the fail-static policy, and replicas of release
0.4.0 set only the annotation.
*/}}
{{- define "affinity-webhook.asked" -}}
(has(object.metadata.annotations) && 'affinity.cozystack.io/asked' in object.metadata.annotations || has(object.metadata.labels) && 'webhook.affinity.cozystack.io/asked' in object.metadata.labels)
{{- end }}

{{/*
A CEL expression: the write adds or changes a label or annotation under affinity.cozystack.io/ that is
not listed. The argument is a dict of two lists, labels and annotations, of names without that prefix.
*/}}
{{- define "affinity-webhook.setsOtherKey" -}}
{{- range $i, $map := list "labels" "annotations" }}{{ if $i }} || {{ end -}}
object.metadata.?{{ $map }}.orValue({}).exists(k, k.startsWith('affinity.cozystack.io/')
{{- range get $ $map | default list }} && k != 'affinity.cozystack.io/{{ . }}'{{ end }} && (oldObject == null || object.metadata.?{{ $map }}[?k] != oldObject.metadata.?{{ $map }}[?k]))
{{- end }}
{{- end }}

{{/*
Matches a new or changed Pod template, a change of the class that the workload names, a new key that
has no effect, and any spec change in a dry run. It skips what the Kubernetes controllers create and
real ReplicaSets: their templates were checked on the owner.
*/}}
{{- define "affinity-webhook.changedTemplate" -}}
- name: not-by-a-controller-of-kubernetes
  expression: >-
    !request.userInfo.username.startsWith('system:serviceaccount:kube-system:')
- name: a-replicaset-only-in-a-dry-run
  expression: request.resource.resource != 'replicasets' || request.dryRun
- name: created-or-another-template
  expression: >-
    request.operation == 'CREATE'
    || (request.dryRun && object.spec != oldObject.spec)
    || object.metadata.?annotations[?'affinity.cozystack.io/class'] != oldObject.metadata.?annotations[?'affinity.cozystack.io/class']
    || {{ include "affinity-webhook.setsOtherKey" (dict "labels" (list "workload")) }}
    || (has(object.spec.jobTemplate)
    ? object.spec.jobTemplate != oldObject.spec.jobTemplate
    : object.spec.template != oldObject.spec.template)
{{- end }}

{{/*
Matches a new HelmRelease, and an update of anything that its class is derived from or that the
server derives. Other updates and deletions are skipped, so an outage blocks neither finalizers nor
helm-controller. Values can be large, so only the relevant keys are compared, unless the class is
delivered at chart-specific paths or named in valuesFrom.
*/}}
{{- define "affinity-webhook.changedRelease" -}}
- name: not-being-deleted
  expression: "!has(object.metadata.deletionTimestamp)"
- name: created-or-another-class
  expression: >-
    request.operation == 'CREATE'
    || ['apps.cozystack.io/affinity-class', 'apps.cozystack.io/application.group', 'apps.cozystack.io/application.kind',
    'apps.cozystack.io/application.name', 'helm.toolkit.fluxcd.io/name', 'helm.toolkit.fluxcd.io/namespace']
    .exists(k, object.metadata.?labels[?k] != oldObject.metadata.?labels[?k])
    || ['affinity.cozystack.io/class', 'affinity.cozystack.io/class-source', 'affinity.cozystack.io/delivered',
    'affinity.cozystack.io/delivery', 'affinity.cozystack.io/inject-values', 'affinity.cozystack.io/previous-class',
    'affinity.cozystack.io/resolve', 'affinity.cozystack.io/values']
    .exists(k, object.metadata.?annotations[?k] != oldObject.metadata.?annotations[?k])
    || object.metadata.?ownerReferences != oldObject.metadata.?ownerReferences
    || object.?spec.?kubeConfig.hasValue() != oldObject.?spec.?kubeConfig.hasValue()
    || object.?spec.?chart.?spec.?chart != oldObject.?spec.?chart.?spec.?chart
    || object.?spec.?chartRef.?name != oldObject.?spec.?chartRef.?name
    || object.?spec.?valuesFrom != oldObject.?spec.?valuesFrom
    || (object.metadata.?annotations[?'affinity.cozystack.io/class-source'].orValue('') == 'valuesFrom' && object.?spec != oldObject.?spec)
    || (object.metadata.?annotations[?'affinity.cozystack.io/delivered'].hasValue()
    && (object.?spec.?values != oldObject.?spec.?values || object.?spec.?postRenderers != oldObject.?spec.?postRenderers))
    || (type(object.?spec.?values.orValue(0)) == type({})) != (type(oldObject.?spec.?values.orValue(0)) == type({}))
    || (type(object.?spec.?values.orValue(0)) == type({})
    && ['affinityClass', '_scheduling'{{ if eq .Values.server.tenantSource "helmreleases" }}, 'allowedAffinityClasses'{{ end }}].exists(k, object.spec.values[?k] != oldObject.spec.values[?k]))
{{- end }}

{{/*
Matches a spec change of a release that still records its previous class. If the release has become
ready since, the server drops that record. Missing one is harmless, so the entry fails open.
*/}}
{{- define "affinity-webhook.settledRelease" -}}
- name: not-being-deleted
  expression: "!has(object.metadata.deletionTimestamp)"
- name: another-spec-after-a-change-of-class
  expression: >-
    request.operation == 'UPDATE'
    && oldObject.metadata.?annotations[?'affinity.cozystack.io/previous-class'].hasValue()
    && object.?spec != oldObject.?spec
{{- end }}

{{/* Skips updates of an object that is being deleted, so an outage does not block its finalizers. */}}
{{- define "affinity-webhook.notGoing" -}}
- name: not-being-deleted
  expression: "request.operation == 'DELETE' || !has(object.metadata.deletionTimestamp)"
{{- end }}

{{/* The resources whose changes can change verdicts. Deleting a class cannot: one in use is protected. */}}
{{- define "affinity-webhook.policyRules" -}}
- apiGroups: [cozystack.io]
  apiVersions: [v1alpha1]
  operations: [CREATE, UPDATE]
  resources: [affinityclasses]
  scope: Cluster
- apiGroups: [cozystack.io]
  apiVersions: [v1alpha1]
  operations: [CREATE, UPDATE, DELETE]
  resources: [affinityexemptions]
  scope: Cluster
{{- if eq .Values.server.tenantSource "tenants" }}
- apiGroups: [apps.cozystack.io]
  apiVersions: [v1alpha1]
  operations: [CREATE, UPDATE, DELETE]
  resources: [tenants]
  scope: Namespaced
{{- end }}
- apiGroups: [""]
  apiVersions: [v1]
  operations: [UPDATE]
  resources: [namespaces{{ if not .Values.gkeAutopilot }}, nodes{{ end }}]
  scope: Cluster
{{- end }}

{{/*
Matches a dry run that changes something. Real writes and drift checks that find no drift do not
wait for the preview.
*/}}
{{- define "affinity-webhook.triedPolicy" -}}
- name: a-dry-run-of-a-change
  expression: >-
    request.dryRun && (request.operation != 'UPDATE'
    || object.?spec != oldObject.?spec || object.metadata.?labels != oldObject.metadata.?labels
    || ({{ include "affinity-webhook.namespaceClassKeys" . }} + ['affinity.cozystack.io/is-default-class'])
    .exists(k, object.metadata.?annotations[?k] != oldObject.metadata.?annotations[?k]))
{{- end }}

{{/* Matches a new class, and a change of whether a class is the default. */}}
{{- define "affinity-webhook.newOrDefaultClass" -}}
- name: created-or-default-changed
  expression: >-
    request.operation == 'CREATE' || object.metadata.?annotations[?'affinity.cozystack.io/is-default-class']
    != oldObject.metadata.?annotations[?'affinity.cozystack.io/is-default-class']
{{- end }}

{{/* The Namespace annotations that name classes, as a CEL list. */}}
{{- define "affinity-webhook.namespaceClassKeys" -}}
['affinity.cozystack.io/default-class', 'affinity.cozystack.io/allowed-classes']
{{- end }}

{{/*
Matches a Namespace write that sets or changes a class setting, or a key that has no effect. Other
Namespace writes never wait for the server.
*/}}
{{- define "affinity-webhook.changedNamespace" -}}
- name: sets-a-class-or-injection
  expression: >-
    {{ include "affinity-webhook.setsOtherKey" (dict "labels" (list "enforce" "tenant")) }}
{{- end }}

{{/*
Warns about a key that has no effect on a HelmRelease, an application or an operator's resource. Only
a write that sets such a key waits for the server. The built-in groups are left out: workloads and Pods
have their own entries, and the server must never receive a Secret.
*/}}
{{- define "affinity-webhook.warnMetadata" -}}
{{- $groups := list "apps.cozystack.io" "helm.toolkit.fluxcd.io" }}
{{- range include "affinity-webhook.configuredOwnerKinds" .root | fromYamlArray }}{{ $groups = append $groups .group }}{{ end }}
{{- $rules := list (dict "apiGroups" (without $groups "" "apps" "batch" | uniq | sortAlpha) "apiVersions" (list "*")
  "operations" (list "CREATE" "UPDATE") "resources" (list "*") "scope" "Namespaced") }}
{{- include "affinity-webhook.entry" (dict "root" .root "name" .name "path" "/validate-metadata" "selector" .selector "rules" $rules
  "conditions" (include "affinity-webhook.setsIgnoredKey" .root) "onFailure" "Ignore" "timeout" 1) }}
{{- end }}
{{- define "affinity-webhook.setsIgnoredKey" -}}
- name: sets-a-key-without-effect
  expression: >-
    request.resource.resource == 'helmreleases'
    ? ({{ include "affinity-webhook.setsOtherKey" (dict "labels" (list "workload")
    "annotations" (list "class" "class-source" "delivered" "delivery" "inject-values" "previous-class" "resolve" "values")) }})
    : ({{ include "affinity-webhook.setsOtherKey" (dict "labels" (list "workload") "annotations" (list "binary" "class")) }})
{{- end }}

{{/* Matches an AffinityExemption that applies in all namespaces, and a class or exemption with a key of ours. */}}
{{- define "affinity-webhook.riskyPolicy" -}}
- name: exempts-everywhere-or-sets-a-key
  expression: >-
    (request.resource.resource == 'affinityexemptions' && !has(object.spec.namespaces) && (oldObject == null || object.spec != oldObject.spec))
    || {{ include "affinity-webhook.setsOtherKey" dict }}
{{- end }}

{{- define "affinity-webhook.releaseRules" -}}
- apiGroups: [helm.toolkit.fluxcd.io]
  apiVersions: [v2]
  operations: [CREATE, UPDATE]
  resources: [helmreleases]
  scope: Namespaced
{{- end }}

{{- define "affinity-webhook.validateHelmRelease" -}}
{{- include "affinity-webhook.entry" (dict "root" .root "name" .name "path" (.path | default "/validate-helmrelease") "selector" .selector
  "onFailure" .onFailure "only" .only
  "rules" (include "affinity-webhook.releaseRules" . | fromYamlArray) "conditions" (include "affinity-webhook.changedRelease" .root)) }}
{{- end }}

{{/*
Validates the class that an application names, so that its author sees the error. The HelmRelease
that is created from it is validated too, which is why this entry can fail open.
*/}}
{{- define "affinity-webhook.validateApplication" -}}
{{- $rules := list (dict "apiGroups" (list "apps.cozystack.io") "apiVersions" (list "*") "operations" (list "CREATE" "UPDATE") "resources" (list "*") "scope" "Namespaced") }}
{{- include "affinity-webhook.entry" (dict "root" .root "name" .name "path" "/validate-application" "selector" .selector "rules" $rules
  "conditions" (include "affinity-webhook.namesAClass" .root) "onFailure" "Ignore") }}
{{- end }}
{{- define "affinity-webhook.namesAClass" -}}
- name: not-a-tenant
  expression: request.resource.resource != 'tenants'
- name: names-a-class
  expression: "!has(object.metadata.deletionTimestamp) && object.?spec.?affinityClass.hasValue()"
{{- end }}

{{/*
One webhook entry. The argument is a dict of root, name, path and rules, and optionally selector
and conditions (both rendered), only (one more match condition), agent (a CEL expression for the node
agents to skip), onFailure and timeout. There is no objectSelector, because the author of an object chooses its labels.
*/}}
{{- define "affinity-webhook.entry" -}}
- name: {{ .name }}.affinity.cozystack.io
  admissionReviewVersions:
    - v1
  clientConfig:
    {{- with include "affinity-webhook.trustedCAs" .root }}
    caBundle: {{ . }}
    {{- end }}
    service:
      name: {{ include "affinity-webhook.fullname" .root }}
      namespace: {{ .root.Release.Namespace }}
      path: {{ .path }}
      port: 443
  failurePolicy: {{ .onFailure | default "Fail" }}
  matchPolicy: Equivalent
  sideEffects: NoneOnDryRun
  timeoutSeconds: {{ .timeout | default 5 }}
  {{- with .selector }}
  namespaceSelector:
    {{- . | nindent 4 }}
  {{- end }}
  {{- with .conditions }}
  matchConditions:
    {{- . | nindent 4 }}
    {{- with $.agent }}
    {{- list (dict "name" "not-a-node-agent" "expression" (print "!" .)) | toYaml | nindent 4 }}
    {{- end }}
    {{- with $.only }}
    {{- list . | toYaml | nindent 4 }}
    {{- end }}
  {{- end }}
  rules:
    {{- toYaml .rules | nindent 4 }}
{{- end }}

{{- define "affinity-webhook.validatePod" -}}
{{- $rules := list (dict "apiGroups" (list "") "apiVersions" (list "v1") "operations" (list "CREATE" "UPDATE") "resources" (list "pods") "scope" "Namespaced") }}
{{- /* The fail-static policy covers deny namespaces only. */}}
{{- $conditions := include "affinity-webhook.finalPod" (dict "Values" (dict "failStatic" (and .enforces .root.Values.failStatic))) }}
{{- include "affinity-webhook.entry" (dict "root" .root "name" .name "path" .path "selector" .selector "rules" $rules
  "conditions" $conditions "onFailure" .onFailure "only" .only "agent" .agent) }}
{{- end }}

{{- define "affinity-webhook.validateWorkload" -}}
{{- $rules := list
  (dict "apiGroups" (list "apps") "apiVersions" (list "v1") "operations" (list "CREATE" "UPDATE") "resources" (list "daemonsets" "deployments" "replicasets" "statefulsets") "scope" "Namespaced")
  (dict "apiGroups" (list "batch") "apiVersions" (list "v1") "operations" (list "CREATE" "UPDATE") "resources" (list "cronjobs" "jobs") "scope" "Namespaced") }}
{{- include "affinity-webhook.entry" (dict "root" .root "name" .name "path" .path "selector" .selector "rules" $rules
  "conditions" (include "affinity-webhook.changedTemplate" .root) "agent" .agent "onFailure" "Ignore" "timeout" 1) }}
{{- end }}
