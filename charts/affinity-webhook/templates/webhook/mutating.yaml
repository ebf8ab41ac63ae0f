{{- /*
In warn and audit namespaces every mutating webhook fails open. Where a missing mutation matters,
for a Pod with binary affinity or a HelmRelease that names a class, the validating webhook rejects
the object instead.
*/}}
{{- define "affinity-webhook.mutatingEntries" }}
  {{- $scopes := include "affinity-webhook.scopes" . | fromJsonArray }}
  {{- $releases := include "affinity-webhook.releaseRules" . | fromYamlArray }}
  {{- range $scopes }}
  {{- include "affinity-webhook.mutatePod" (dict "root" $ "scope" .) | trim | nindent 2 }}
  {{- end }}
  {{- range $scopes }}
  {{- include "affinity-webhook.entry" (dict "root" $ "name" (print "mutate-helmrelease" .name) "path" (print "/mutate-helmrelease" .path) "rules" $releases
    "selector" .selector "conditions" (include "affinity-webhook.changedRelease" $) "onFailure" (ternary "Fail" "Ignore" .enforces)) | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- include "affinity-webhook.entry" (dict "root" $ "name" (print "settle-helmrelease" .name) "path" (print "/mutate-helmrelease" .path) "rules" $releases
    "selector" .selector "conditions" (include "affinity-webhook.settledRelease" $) "onFailure" "Ignore") | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- end }}
  {{- range $scopes }}
  {{- include "affinity-webhook.mutateUpdatesAndTemplates" (dict "root" $ "scope" .) | trim | nindent 2 }}
  {{- end }}
{{- end }}
{{- include "affinity-webhook.configurations" (dict "root" . "kind" "MutatingWebhookConfiguration" "entries" (include "affinity-webhook.mutatingEntries" . | fromYamlArray)) }}
