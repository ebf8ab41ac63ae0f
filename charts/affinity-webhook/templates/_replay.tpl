{{/* The parts that the fail-static and replay policies share. */}}

{{/* Returns "true" if decisions are replayed. A missing value, as after helm upgrade --reuse-values, counts as auto. */}}
{{- define "affinity-webhook.replays" -}}
{{- $choice := toString .Values.failStaticReplay }}
{{- $served := .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}
{{- if and .Values.failStatic (or (eq $choice "true") (and (ne $choice "false") $served)) }}true{{ end }}
{{- end }}

{{/* The namespaceSelectors of the namespaces in deny mode, by the suffix of their binding's name. */}}
{{- define "affinity-webhook.denyScopes" -}}
{{- $scopes := dict }}
{{- range include "affinity-webhook.scopes" . | fromJsonArray }}{{ if .enforces }}{{ $_ := set $scopes .name .selector }}{{ end }}{{ end }}
{{- toJson $scopes }}
{{- end }}

{{/* A CEL expression: injection is on in the object's namespace. */}}
{{- define "affinity-webhook.namespaceInjects" -}}
namespaceObject.metadata.?labels[?'affinity.cozystack.io/inject'].optMap(value, value == 'true').orValue(
{{- if .Values.platformNamespaces.inject }}{{ include "affinity-webhook.hasPlatformLabel" . }}{{ else }}false{{ end }})
{{- end }}

{{/*
The variables of both replay policies. The last one lists the published decisions that are for this
Pod's owners and class. It is empty if the Namespace has changed since they were made, or if the Pod
has a field that only the server can evaluate.

Each item has the three parts of the compact format: decision, labels and owner. A decision in the inline
format serves as all three.
*/}}
{{- define "affinity-webhook.replayVariables" -}}
- name: labels
  expression: object.metadata.?labels.orValue({})
- name: annotations
  expression: object.metadata.?annotations.orValue({})
- name: nodeSelector
  expression: dyn(object.spec).?nodeSelector.orValue({})
- name: nodeAffinity
  expression: dyn(object.spec).?affinity.?nodeAffinity.orValue({})
- name: tolerations
  expression: dyn(object.spec).?tolerations.orValue([])
- name: published
  expression: dyn(params).spec
- name: current
  expression: >-
    !has(dyn(params).metadata.deletionTimestamp)
    && variables.published.settings.inject == {{ include "affinity-webhook.namespaceInjects" . }}
    && variables.published.settings.tenant == (namespaceObject.metadata.?labels[?'affinity.cozystack.io/tenant'].orValue('') == 'true')
    && variables.published.settings.defaultClass == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/default-class'].orValue('')
    && variables.published.settings.restricted == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].hasValue()
    && variables.published.settings.allowedClasses == namespaceObject.metadata.?annotations[?'affinity.cozystack.io/allowed-classes'].orValue('')
- name: owners
  expression: dyn(object.metadata).?ownerReferences.orValue([])
- name: inlineCandidates
  expression: >-
    variables.published.owners[?variables.owners[0].uid].orValue([]).filter(d, variables.owners == d.ownerReferences)
    .map(d, {'decision': dyn(d), 'labels': dyn(d), 'owner': dyn(d)})
{{- /* A leader of 0.8.0 writes the compact format only if both policies have a variable of this name. */}}
- name: compactCandidates
  expression: >-
    variables.published.?compact.?owners[?variables.owners[0].uid].orValue([]).filter(e, e.name == variables.owners[0].name)
    .map(e, {'decision': dyn(variables.published.compact.decisions[e.decision]), 'labels': dyn(variables.published.compact.labels[e.labels]), 'owner': dyn(e)})
    .filter(c, variables.owners.size() == c.decision.ownerReferences.size()
    && c.decision.ownerReferences.all(i, ref, i > 0 ? variables.owners[i] == ref :
    variables.owners[0].apiVersion == ref.apiVersion && variables.owners[0].kind == ref.kind
    && variables.owners[0].?controller == ref.?controller && variables.owners[0].?blockOwnerDeletion == ref.?blockOwnerDeletion))
- name: candidates
  expression: >-
    !variables.current || variables.owners.size() == 0 || has(object.spec.nodeName)
    || 'affinity.cozystack.io/binary' in variables.annotations || 'kubernetes.io/config.mirror' in variables.annotations
    {{- if eq (include "affinity-webhook.allMode" .) "deny" }}
    || {{ include "affinity-webhook.isSkippedNodeAgent" . }}
    {{- end }}
    ? []
    : (variables.inlineCandidates + variables.compactCandidates).filter(c,
    variables.annotations[?'affinity.cozystack.io/class'].orValue('') == c.decision.?class.orValue('')
    && ['helm.toolkit.fluxcd.io/name', 'helm.toolkit.fluxcd.io/namespace'].all(k, variables.labels[?k] == c.labels.?labels[?k])
    && {{ include "affinity-webhook.applicationLabels" . }}.all(k,
    variables.labels[?k].or(c.labels.?addLabels[?k]) == c.labels.?addLabels[?k].or(c.labels.?labels[?k])))
{{- end }}

{{- define "affinity-webhook.applicationLabels" -}}
['apps.cozystack.io/application.group', 'apps.cozystack.io/application.kind', 'apps.cozystack.io/application.name']
{{- end }}

{{/* The paramKind and matchConstraints of both replay policies. Takes root and objectSelector. */}}
{{- define "affinity-webhook.replayMatch" -}}
paramKind:
  apiVersion: cozystack.io/v1alpha1
  kind: AffinityReplay
matchConstraints:
  matchPolicy: Equivalent
  namespaceSelector:
    matchExpressions:
      {{- include "affinity-webhook.exclusions" .root | nindent 6 }}
  objectSelector: {{ toJson .objectSelector }}
  resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [pods]
      scope: Namespaced
{{- end }}
