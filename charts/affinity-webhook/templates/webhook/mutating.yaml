{{- /*
In warn and audit namespaces every mutating webhook fails open. Where a missing mutation matters,
for a Pod with binary affinity or a HelmRelease that names a class, the validating webhook rejects
the object instead.
*/}}
{{- $scopes := include "affinity-webhook.scopes" . | fromJsonArray }}
{{- $pods := list (dict "apiGroups" (list "") "apiVersions" (list "v1") "operations" (list "CREATE") "resources" (list "pods") "scope" "Namespaced") }}
{{- $releases := include "affinity-webhook.releaseRules" . | fromYamlArray }}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: {{ include "affinity-webhook.fullname" . }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
  {{- include "affinity-webhook.caInjection" . }}
webhooks:
  {{- range $scopes }}
  {{- include "affinity-webhook.entry" (dict "root" $ "name" (print "mutate-pod" .name) "path" (print "/mutate-pod" .path) "rules" $pods
    "selector" .selector "conditions" (include "affinity-webhook.notAMirror" $)
    "onFailure" (ternary "Fail" "Ignore" (and .enforces (not $.Values.failStatic)))) | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- end }}
  {{- range $scopes }}
  {{- include "affinity-webhook.entry" (dict "root" $ "name" (print "mutate-helmrelease" .name) "path" (print "/mutate-helmrelease" .path) "rules" $releases
    "selector" .selector "conditions" (include "affinity-webhook.changedRelease" $) "onFailure" (ternary "Fail" "Ignore" .enforces)) | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- include "affinity-webhook.entry" (dict "root" $ "name" (print "settle-helmrelease" .name) "path" (print "/mutate-helmrelease" .path) "rules" $releases
    "selector" .selector "conditions" (include "affinity-webhook.settledRelease" $) "onFailure" "Ignore") | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- end }}
