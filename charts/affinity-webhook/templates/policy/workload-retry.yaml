{{- /*
After an outage or a denial, the leader clears status.observedGeneration of a workload, so that its controller retries.
A patch of the status can also change labels and owners, and RBAC cannot limit it to one field, so this policy does.
*/}}
{{- $name := printf "%s-workload-retry" (include "affinity-webhook.fullname" .) -}}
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
        resources: [daemonsets/status, replicasets/status, statefulsets/status]
        scope: Namespaced
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [replicationcontrollers/status]
        scope: Namespaced
  matchConditions:
    - name: by-the-server
      expression: {{ include "affinity-webhook.byTheServer" . }}
  variables:
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
    - name: changed
      expression: >-
        {{- include "affinity-webhook.changedKeys" (list "variables.before.metadata" "variables.after.metadata" "metadata." (list "managedFields" "resourceVersion")) | nindent 8 }} +
        {{- include "affinity-webhook.changedKeys" (list "variables.before.status" "variables.after.status" "status." (list "observedGeneration")) | nindent 8 }}
  validations:
    - expression: variables.changed.size() == 0 && !('observedGeneration' in variables.after.status)
      reason: Forbidden
      message: the affinity webhook may only clear status.observedGeneration of a workload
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
