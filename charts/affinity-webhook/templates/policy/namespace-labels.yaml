{{/*
Protects the namespace labels and annotations that decide which Pods are governed and where they may
run. The API server evaluates this policy itself, so it also applies while the webhook server is
down. The status and finalize subresources are included because they can change metadata too.

The users and groups in the value namespaceLabels are exempt. For everyone else:
1. Changing a protected key requires permission to create AffinityClasses. The check has no
   namespace, so a RoleBinding cannot satisfy it. cozystack.io/system is protected even on a
   namespace that is not governed yet, because it would cancel a mode that is set later. A new
   namespace may have the platform's label, which platforms add within the user's own request. It may
   also have a default class, which gives its Pods nothing that they could not name themselves.
2. Creating a namespace requires cluster-wide permission. An administrator of a namespace can
   delete it without its finalizer, which leaves its RoleBindings behind, and could then use them
   to recreate the namespace without labels.
3. The number of labels is limited, because every replica caches the labels of all namespaces.
4. While reservedNodes or platformNamespaces.all is on, some names need the same permission as a protected
   key: an excluded name would opt out of both, and a Tenant's name would gain its classes.
5. The names in providerNamespaces always need that permission, because most of them are free in any one
   cluster. OpenShift creates a user's project with its own privileged account, so the policy also
   rejects such a name if the namespace has the annotation that records the requesting user. That works
   only if the project template keeps openshift.io/requester, and namespaceLabels does not cover the
   account of OpenShift's API server.
*/}}
{{- $name := printf "%s-namespace-labels" (include "affinity-webhook.fullname" .) -}}
{{- $keys := list "affinity.cozystack.io/enforce" "affinity.cozystack.io/inject" "affinity.cozystack.io/tenant" "cozystack.io/system" -}}
{{- $keysAtCreation := $keys -}}
{{- with .Values.platformNamespaces.labelKey }}{{ $keys = append $keys . | uniq }}{{ end -}}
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
  matchConditions:
    - name: user-is-not-exempt
      expression: >-
        !(request.userInfo.username in {{ toJson .Values.namespaceLabels.users }})
        && !(has(request.userInfo.groups)
        && request.userInfo.groups.exists(g, g in {{ toJson .Values.namespaceLabels.groups }}))
  variables:
    - name: before
      expression: >-
        oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}
    - name: after
      expression: >-
        has(object.metadata.labels) ? object.metadata.labels : {}
    - name: changed
      expression: >-
        (oldObject == null ? {{ toJson $keysAtCreation }} : {{ toJson $keys }}).filter(k,
        (k in variables.before) != (k in variables.after)
        || (k in variables.before && variables.before[k] != variables.after[k]))
    - name: changedAnnotations
      expression: >-
        {{ include "affinity-webhook.namespaceClassKeys" . }}.filter(k, oldObject == null
        ? k != 'affinity.cozystack.io/default-class' && object.metadata.?annotations[?k].hasValue()
        : object.metadata.?annotations[?k] != oldObject.metadata.?annotations[?k])
  validations:
    - expression: >-
        variables.changed.size() == 0
        || authorizer.group('cozystack.io').resource('affinityclasses').check('create').allowed()
      reason: Forbidden
      message: >-
        changing a label that controls AffinityClass enforcement requires permission to create AffinityClasses,
        or a user or group listed in the chart value namespaceLabels
      messageExpression: >-
        'changing label ' + variables.changed.join(', ')
        + ' requires permission to create AffinityClasses, or a user or group listed in the chart value namespaceLabels'
    - expression: >-
        variables.changedAnnotations.size() == 0
        || authorizer.group('cozystack.io').resource('affinityclasses').check('create').allowed()
      reason: Forbidden
      message: >-
        changing an annotation that selects AffinityClasses requires permission to create AffinityClasses,
        or a user or group listed in the chart value namespaceLabels
      messageExpression: >-
        'changing annotation ' + variables.changedAnnotations.join(', ')
        + ' requires permission to create AffinityClasses, or a user or group listed in the chart value namespaceLabels'
    - expression: >-
        request.operation != 'CREATE'
        || authorizer.group('').resource('namespaces').name(object.metadata.name).check('create').allowed()
      reason: Forbidden
      message: creating a namespace requires cluster-wide permission to create namespaces; a RoleBinding left from a deleted namespace of the same name is not enough
    - expression: variables.after.size() <= 1024 || variables.after.size() <= variables.before.size()
      reason: Forbidden
      message: a namespace may not have more than 1,024 labels
    {{- if or .Values.platformNamespaces.all (include "affinity-webhook.reservedNodesMode" .) }}
    - expression: >-
        request.operation != 'CREATE'
        || !(object.metadata.name.startsWith('tenant-') || object.metadata.name in {{ toJson .Values.excludedNamespaces }})
        || authorizer.group('cozystack.io').resource('affinityclasses').check('create').allowed()
      reason: Forbidden
      message: >-
        a name that starts with tenant-, or is in the chart value excludedNamespaces, decides where Pods may run; choose another
        name, or get permission to create AffinityClasses, or an entry in the chart value namespaceLabels
    {{- end }}
    {{- with .Values.providerNamespaces }}
    - expression: >-
        request.operation != 'CREATE' || !(object.metadata.name in {{ toJson . }})
        || (!object.metadata.?annotations[?'openshift.io/requester'].hasValue()
        && authorizer.group('cozystack.io').resource('affinityclasses').check('create').allowed())
      reason: Forbidden
      message: >-
        this name is in the chart value providerNamespaces, so its Pods would not be checked; choose another name,
        or have a user with permission to create AffinityClasses run kubectl create namespace
    {{- end }}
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
