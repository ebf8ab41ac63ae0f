{{- /*
The leader sends an empty patch for a DaemonSet whose class has arrived late, so that admission injects the template.
The webhook release-touch rejects a patch that is not empty. This policy checks the result, because a compromised server
also answers as the mutating webhook. It permits only the fields that injection sets, so the server cannot change what a
DaemonSet runs. It permits no patch in an excluded namespace, where a provider may keep release-touch from being called.
*/}}
{{- $name := printf "%s-daemonset-repair" (include "affinity-webhook.fullname" .) }}
{{- $excluded := list "kube-system" .Release.Namespace | concat (include "affinity-webhook.excludedNames" . | fromJsonArray) | uniq | sortAlpha }}
{{- /* Each part of a DaemonSet, with the keys that may change or that another part covers. The API server counts generations. */}}
{{- $parts := list
  (list "metadata" (list "annotations" "generation" "managedFields" "resourceVersion"))
  (list "metadata.?annotations.orValue({})" (list "deprecated.daemonset.template.generation"))
  (list "spec" (list "template"))
  (list "spec.template.metadata" (list "annotations"))
  (list "spec.template.metadata.?annotations.orValue({})" (list "affinity.cozystack.io/injected"))
  (list "spec.template.spec" (list "affinity" "nodeSelector" "tolerations"))
  (list "spec.template.spec.?affinity.orValue({})" (list "nodeAffinity")) -}}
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
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [daemonsets]
        scope: Namespaced
  matchConditions:
    - name: by-the-server
      expression: {{ include "affinity-webhook.byTheServer" . }}
  variables:
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
  validations:
    - expression: >-
        !(request.namespace in {{ toJson $excluded }})
      reason: Forbidden
      message: the affinity webhook may not patch a DaemonSet in an excluded namespace
    {{- range $parts }}
    - expression: >-
        size({{ include "affinity-webhook.changedKeys" (list (print "variables.before." (first .)) (print "variables.after." (first .)) "" (last .)) | indent 8 | trim }}) == 0
      reason: Forbidden
      message: the affinity webhook may change only the node constraints and tolerations of a DaemonSet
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
