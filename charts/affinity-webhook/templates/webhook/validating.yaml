{{- $root := . }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: {{ include "affinity-webhook.fullname" . }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
  {{- include "affinity-webhook.caInjection" . }}
webhooks:
  {{- range $kind := list "Pod" "Workload" }}
  {{- $name := print "validate-" (lower $kind) }}
  {{- $entry := print "affinity-webhook.validate" $kind }}
  {{- range $mode := list "deny" "warn" "audit" }}
  {{- include $entry (dict "root" $root "selector" (include "affinity-webhook.inMode" (dict "root" $root "mode" $mode))
    "name" (print $name (include "affinity-webhook.modeName" $mode))
    "path" (print "/" $name (include "affinity-webhook.modePath" $mode))) | nindent 2 }}
  {{- end }}
  {{- with $root.Values.platformNamespaces }}
  {{- if .labelKey }}
  {{- include $entry (dict "root" $root "selector" (include "affinity-webhook.platform" $root)
    "name" (print $name "-platform") "path" (print "/" $name (include "affinity-webhook.modePath" .mode))) | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- range $kind := list "HelmRelease" "Application" }}
  {{- $name := print "validate-" (lower $kind) }}
  {{- $entry := print "affinity-webhook.validate" $kind }}
  {{- include $entry (dict "root" $root "selector" (include "affinity-webhook.optedIn" $root) "name" $name) | nindent 2 }}
  {{- if $root.Values.platformNamespaces.labelKey }}
  {{- include $entry (dict "root" $root "selector" (include "affinity-webhook.platform" $root) "name" (print $name "-platform")) | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "validate-tenant" "path" "/validate-tenant"
    "rules" (list (dict "apiGroups" (list "apps.cozystack.io") "apiVersions" (list "v1alpha1") "operations" (list "CREATE" "UPDATE" "DELETE")
    "resources" (list "tenants") "scope" "Namespaced"))
    "conditions" (include "affinity-webhook.notGoing" .)) | nindent 2 }}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "validate-affinityclass" "path" "/validate-affinityclass"
    "rules" (list (dict "apiGroups" (list "cozystack.io") "apiVersions" (list "v1alpha1") "operations" (list "DELETE")
    "resources" (list "affinityclasses") "scope" "Cluster"))) | nindent 2 }}
  {{- /* Only warned, of a class that no node belongs to: nobody waits for us to make one. */}}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "warn-affinityclass" "path" "/validate-affinityclass"
    "rules" (list (dict "apiGroups" (list "cozystack.io") "apiVersions" (list "v1alpha1") "operations" (list "CREATE")
    "resources" (list "affinityclasses") "scope" "Cluster")) "onFailure" "Ignore" "timeout" 1) | nindent 2 }}
  {{- if .Values.previews.enabled }}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "preview-impact" "path" "/preview-impact"
    "rules" (include "affinity-webhook.policyRules" . | fromYamlArray) "conditions" (include "affinity-webhook.triedPolicy" .)
    "onFailure" "Ignore" "timeout" 10) | nindent 2 }}
  {{- end }}
