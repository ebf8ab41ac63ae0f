{{- /*
kube-apiserver stops watching ConfigMaps once no bound admission policy has one as its parameter, and
does not resume until it restarts. The fail-static policy would then miss its ConfigMap, or read an old
one. This policy matches no request and keeps the watch running, so it is never deleted. It stays in
the release when failStatic is turned off, because Helm 3 cannot roll back to an object that it has left behind.
*/}}
{{- $name := printf "%s-configmap-watch" (include "affinity-webhook.fullname" .) }}
{{- define "affinity-webhook.neverDeleted" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
argocd.argoproj.io/compare-options: IgnoreExtraneous
{{- end }}
{{- $installed := lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicy" "" $name }}
{{- if or .Values.failStatic (and .Release.IsUpgrade $installed) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
  annotations:
    {{- include "affinity-webhook.neverDeleted" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [none.example]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [none]
        scope: Namespaced
  validations:
    - expression: "true"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
  annotations:
    {{- include "affinity-webhook.neverDeleted" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  paramRef:
    name: none
    parameterNotFoundAction: Allow
  validationActions:
    - Audit
{{- end }}
