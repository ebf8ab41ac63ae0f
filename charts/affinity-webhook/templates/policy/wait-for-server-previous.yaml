{{- /*
The policy of release 0.16.0. It protects the cluster during an upgrade, for as long as a leader of that release maintains
status.outage of the NamespaceAffinities. A newer leader writes the parameter of wait-for-server.yaml and then sets
status.outage.waitUntil, which turns this policy off. It keeps its name, because an upgrade that replaced it in place
would leave no policy for a second. Delete this file and that field in the release after 0.17.0.
*/}}
{{- with $namespaces := include "affinity-webhook.waitingNamespaces" . }}
{{- $server := include "affinity-webhook.fullname" $ }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $server }}-wait-for-server
  labels:
    {{- include "affinity-webhook.labels" $ | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: cozystack.io/v1alpha1
    kind: NamespaceAffinity
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      {{- $namespaces | nindent 6 }}
    objectSelector:
      matchExpressions:
        - key: webhook.affinity.cozystack.io/asked
          operator: DoesNotExist
    resourceRules:
      {{- include "affinity-webhook.rule" (list "" "v1" "CREATE" "pods") | nindent 6 }}
  matchConditions:
    - name: not-seen-by-the-server
      expression: >-
        !object.metadata.?annotations[?'affinity.cozystack.io/asked'].hasValue() && params.?status.?outage.hasValue()
        && !has(params.status.outage.waitUntil)
  variables:
    - name: now
      expression: timestamp(object.metadata.creationTimestamp)
    - name: labels
      expression: object.metadata.?labels.orValue({})
    - name: servesWebhook
      expression: >-
        !(params.status.?restricted.orValue(false) && params.status.?mode.orValue('') == 'standard')
        && params.status.outage.?neededByServer.orValue([]).exists(s, !has(s.podLabels)
        || s.podLabels.exists(k, k in variables.labels && variables.labels[k] == s.podLabels[k]))
        && object.metadata.?ownerReferences.orValue([]).exists(o, o.kind in ['ReplicaSet', 'StatefulSet', 'DaemonSet'])
    - name: mayNeedClass
      expression: >-
        (params.status.outage.?usesClasses.orValue(false) || object.metadata.?annotations[?'affinity.cozystack.io/class'].orValue('') != '')
        && !variables.servesWebhook
    - name: mayReachReservedNodes
      expression: >-
        has(object.spec.nodeName) && size(params.status.outage.?reservedTaints.orValue([])) > 0
        || object.spec.?tolerations.orValue([]).exists(t, params.status.outage.?reservedTaints.orValue([]).exists(r,
        t.?key.orValue('') in ['', string(r.key)] && t.?effect.orValue('') in ['', string(r.effect)]
        && (!has(r.value) || t.?operator.orValue('Equal') != 'Equal' || t.?value.orValue('') == r.value)))
    - name: essential
      expression: >-
        object.spec.?hostNetwork.orValue(false) ||
        {{- include "affinity-webhook.isEssential" $ | nindent 8 }}
    - name: exempt
      expression: >-
        dyn(params.status).?exemptions.orValue([]).map(e, e.spec).exists(e,
        e.usernames.exists(u, u == request.userInfo.username
        || u.endsWith(':*') && request.userInfo.username.startsWith(u.substring(0, size(u) - 1)))
        && (!has(e.expires) || variables.now < timestamp(e.expires))
        && (!has(e.ownerKind) || object.metadata.?ownerReferences.orValue([]).exists(o, o.?controller.orValue(false) && o.kind == e.ownerKind.kind
        && (o.apiVersion.contains('/') ? o.apiVersion.split('/')[0] : '') == e.ownerKind.?group.orValue('')))
        && e.?podSelector.?matchLabels.orValue({}).all(k, k in variables.labels && variables.labels[k] == e.podSelector.matchLabels[k])
        && e.?podSelector.?matchExpressions.orValue([]).all(r, (r.operator in ['In', 'Exists'])
        == (r.key in variables.labels && (!has(r.values) || variables.labels[r.key] in r.values))))
    - name: switchedOn
      expression: >-
        {{- include "affinity-webhook.waitIsOn" $ | nindent 8 }}
  validations:
    - expression: >-
        !((variables.mayNeedClass || variables.mayReachReservedNodes)
        && !variables.essential && !variables.exempt && variables.switchedOn)
      reason: Forbidden
      message: {{ include "affinity-webhook.outageMessage" $ | quote }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $server }}-wait-for-server
  labels:
    {{- include "affinity-webhook.labels" $ | nindent 4 }}
    {{- include "affinity-webhook.enforcementLabel" $ | nindent 4 }}
spec:
  policyName: {{ $server }}-wait-for-server
  paramRef:
    name: namespace
    parameterNotFoundAction: Allow
  validationActions:
    - Deny
{{- end }}
