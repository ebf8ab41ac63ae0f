{{- if include "affinity-webhook.replays" . }}
{{- /*
Replays the leader's published decisions on Pods that the server did not see. The policies only compare
and copy fields; cmd/internal/decisions defines the format, and the package comment of
cmd/affinity-webhook/internal/failstatic explains the design.

The mutating policy runs twice. Before the webhooks, it only sets the replayed label to "pending", which
makes the API server invoke it again after them. If the server has marked the Pod by then, it has also
removed the label. Otherwise the policy applies a decision and sets the label to "true", or removes it.

The replay waits for the second run because, before the webhooks, a policy cannot know whether the server is up.
As a result, a running server never has to undo a stale decision, and the "before" fields of a decision include
what other webhooks add.

The API server encodes and parses the whole AffinityReplay for a policy's match conditions, and again for
each mutation. So this policy has no match condition and one mutation, and its objectSelector skips the
second run for a marked Pod.
*/}}
{{- $name := printf "%s-fail-static-replay" (include "affinity-webhook.fullname" .) }}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: IfNeeded
  {{- $unmarked := dict "key" "webhook.affinity.cozystack.io/asked" "operator" "DoesNotExist" }}
  {{- include "affinity-webhook.replayMatch" (dict "root" . "objectSelector" (dict "matchExpressions" (list $unmarked))) | nindent 2 }}
  variables:
    {{- include "affinity-webhook.replayVariables" . | nindent 4 }}
    - name: spreadKeys
      expression: object.spec.?topologySpreadConstraints.orValue([]).map(c, c.topologyKey)
    {{- /* A class that was injected into the template, as for a DaemonSet, is already in some fields. */}}
    - name: sides
      expression: "'affinity.cozystack.io/injected' in variables.annotations ? ['before', 'after'] : ['before']"
    - name: matches
      expression: >-
        variables.candidates.filter(c,
        variables.sides.exists(side, variables.nodeAffinity == c.decision[side].?nodeAffinity.orValue({}))
        && variables.sides.exists(side, variables.nodeSelector == c.decision[side].?nodeSelector.orValue({}))
        && variables.sides.exists(side, sets.contains(variables.tolerations, c.decision[side].?tolerations.orValue([]))
        && variables.tolerations.all(t, t in c.decision[side].?tolerations.orValue([])
        {{- /* After injection, the RuntimeClass plugin drops a toleration that a wider one covers. */}}
        || (has(object.spec.runtimeClassName) && c.decision.after.?tolerations.orValue([]).exists(wider,
        (!has(wider.key) || wider.?key == t.?key) && (!has(wider.effect) || wider.?effect == t.?effect)
        && (wider.?operator.orValue('') == 'Exists' || wider.?value == t.?value)))))
        && variables.spreadKeys == c.decision.?spreadKeys.orValue([])
        && variables.labels[?'affinity.cozystack.io/workload'] == c.labels.?labels[?'affinity.cozystack.io/workload'])
    - name: decision
      expression: dyn(variables.matches[0].decision)
    - name: addLabels
      expression: variables.matches[0].labels.?addLabels.orValue({})
    {{- /* The compact format keeps what the spread selects out of the shared decision. */}}
    - name: workload
      expression: variables.matches[0].owner.?workload.orValue('')
    - name: revision
      expression: variables.matches[0].owner.?revision.orValue('')
    - name: peers
      expression: >-
        has(variables.decision.revisionLabel)
        ? {'affinity.cozystack.io/workload': string(variables.workload), string(variables.decision.revisionLabel): string(variables.revision)}
        : {'affinity.cozystack.io/workload': string(variables.workload)}
    - name: record
      expression: >-
        variables.workload == '' ? string(variables.decision.record)
        : variables.decision.record.replace('$(workload)', variables.workload).replace('$(revision)', variables.revision)
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        {{- $label := "'/metadata/labels/affinity.cozystack.io~1replayed'" }}
        expression: >-
          ({{ include "affinity-webhook.asked" . }}) ? []
          : !has(object.metadata.labels)
          ? [JSONPatch{op: 'add', path: '/metadata/labels', value: {'affinity.cozystack.io/replayed': 'pending'}}]
          : object.metadata.labels[?'affinity.cozystack.io/replayed'].orValue('') != 'pending'
          ? [JSONPatch{op: 'add', path: {{ $label }}, value: 'pending'}]
          : variables.matches.size() == 0
          ? [JSONPatch{op: 'remove', path: {{ $label }}}]
          : [JSONPatch{op: 'add', path: {{ $label }}, value: 'true'}]
          + variables.addLabels.map(k, !(k in variables.labels),
          JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey(k), value: variables.addLabels[k]})
          + (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}])
          + (!has(variables.decision.record) ? [] :
          [JSONPatch{op: 'add', path: '/metadata/annotations/affinity.cozystack.io~1injected', value: variables.record}])
          + (has(object.spec.affinity) || !has(variables.decision.after.nodeAffinity) ? [] : [JSONPatch{op: 'add', path: '/spec/affinity', value: {}}])
          + variables.decision.after.map(field,
          JSONPatch{op: 'add', path: (field == 'nodeAffinity' ? '/spec/affinity/' : '/spec/') + field, value: variables.decision.after[field]})
          + (has(object.spec.topologySpreadConstraints) ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: []}])
          + variables.decision.?addSpread.orValue([]).map(c, JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: c})
          + (variables.workload == '' ? [] :
          [JSONPatch{op: 'add', path: '/metadata/labels/affinity.cozystack.io~1workload', value: variables.workload}]
          + variables.decision.addSpread.transformList(i, c, JSONPatch{op: 'add', value: {'matchLabels': variables.peers},
          path: '/spec/topologySpreadConstraints/' + string(variables.spreadKeys.size() + int(i)) + '/labelSelector'}))
---
{{- /*
Validates the Pods that have the label, in place of the fail-static policy. Forging the label gains
nothing: the final Pod must equal one that the server has evaluated for this namespace. The label is in
the objectSelector, so a missing AffinityReplay or CRD cannot block any other Pod.
*/}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  {{- include "affinity-webhook.replayMatch" (dict "root" . "objectSelector" (dict "matchLabels" (dict "affinity.cozystack.io/replayed" "true"))) | nindent 2 }}
  matchConditions:
    - name: not-asked
      expression: >-
        !({{ include "affinity-webhook.asked" . }})
  variables:
    {{- include "affinity-webhook.replayVariables" . | nindent 4 }}
  validations:
    - expression: >-
        variables.candidates.exists(c, variables.nodeSelector == c.decision.after.?nodeSelector.orValue({})
        && variables.nodeAffinity == c.decision.after.?nodeAffinity.orValue({})
        && variables.tolerations == c.decision.after.?tolerations.orValue([])
        && {{ include "affinity-webhook.applicationLabels" . }}.all(k, k in variables.labels || !c.labels.?addLabels[?k].hasValue()))
      reason: Forbidden
      message: the affinity webhook did not answer, and none of its earlier decisions covers this Pod
{{- range $suffix, $selector := include "affinity-webhook.denyScopes" . | fromJson }}
{{- range $kind, $notFound := dict "Mutating" "Allow" "Validating" "Deny" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: {{ $kind }}AdmissionPolicyBinding
metadata:
  name: {{ $name }}{{ $suffix }}
  labels:
    {{- include "affinity-webhook.labels" $ | nindent 4 }}
spec:
  policyName: {{ $name }}
  {{- /* Not by name, because the API server would make a live read for each Pod if the object is missing. */}}
  paramRef:
    selector: {}
    parameterNotFoundAction: {{ $notFound }}
  {{- if eq $kind "Validating" }}
  validationActions:
    - Deny
  {{- end }}
  matchResources:
    {{- include "affinity-webhook.matchResources" $selector | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
