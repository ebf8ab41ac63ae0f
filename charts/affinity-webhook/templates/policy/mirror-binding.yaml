{{/*
The API server gives a Pod the annotations of its binding, and nobody is asked about the Pod
then. No kubelet holds a mirror Pod to its constraints, and no scheduler makes one.
*/}}
{{- $name := printf "%s-mirror-binding" (include "affinity-webhook.fullname" .) -}}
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
    namespaceSelector:
      matchExpressions:
        {{- include "affinity-webhook.exclusions" . | nindent 8 }}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [bindings, pods/binding]
        scope: Namespaced
  validations:
    - expression: "!object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()"
      reason: Forbidden
      message: "a binding makes no mirror Pod: leave out the annotation kubernetes.io/config.mirror, which is for nodes to write"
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
