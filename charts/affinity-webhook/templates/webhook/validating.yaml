{{- define "affinity-webhook.validatingEntries" }}
  {{- $scopes := include "affinity-webhook.scopes" . | fromJsonArray }}
  {{- $binary := include "affinity-webhook.hasBinaryAffinity" . }}
  {{- range $scopes }}
  {{- $name := print "validate-pod" .name }}
  {{- $path := print "/validate-pod" .path }}
  {{- if .enforces }}
  {{- /* The platform's mode is a value, so its entries have the same conditions in every mode. */}}
  {{- include "affinity-webhook.validatePod" (dict "root" $ "name" $name "path" $path "selector" .selector "agent" .agentPod "enforces" true
    "only" (ternary (dict "name" "no-binary-affinity" "expression" "true") dict (hasKey . "byValue"))) | nindent 2 }}
  {{- else }}
  {{- /* Warn and audit fail open, except for a Pod that asks for the binary-affinity check. */}}
  {{- include "affinity-webhook.validatePod" (dict "root" $ "name" $name "path" $path "selector" .selector "agent" .agentPod "onFailure" "Ignore"
    "only" (dict "name" "no-binary-affinity" "expression" (printf "!(%s)" $binary))) | nindent 2 }}
  {{- include "affinity-webhook.validatePod" (dict "root" $ "name" (print $name "-binary") "path" $path "selector" .selector "agent" .agentPod
    "only" (dict "name" "binary-affinity" "expression" $binary)) | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- range $scopes }}
  {{- include "affinity-webhook.validateWorkload" (dict "root" $ "name" (print "validate-workload" .name)
    "path" (print "/validate-workload" .path) "selector" .selector "agent" .agentWorkload) | nindent 2 }}
  {{- end }}
  {{- $named := include "affinity-webhook.releaseNamesClass" . | replace "\n" " " }}
  {{- range $scopes }}
  {{- $name := print "validate-helmrelease" .name }}
  {{- if .enforces }}
  {{- include "affinity-webhook.validateHelmRelease" (dict "root" $ "name" $name "selector" .selector
    "only" (ternary (dict "name" "names-no-class" "expression" "true") dict (hasKey . "byValue"))) | nindent 2 }}
  {{- else }}
  {{- /* Warn and audit fail open, except for a release that names a class. */}}
  {{- include "affinity-webhook.validateHelmRelease" (dict "root" $ "name" $name "path" (print "/validate-helmrelease" .path) "selector" .selector
    "onFailure" "Ignore" "only" (dict "name" "names-no-class" "expression" (printf "!(%s)" $named))) | nindent 2 }}
  {{- include "affinity-webhook.validateHelmRelease" (dict "root" $ "name" (print $name "-class") "selector" .selector
    "only" (dict "name" "names-a-class" "expression" $named)) | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- if not .Values.gkeAutopilot }}
  {{- include "affinity-webhook.validateApplication" (dict "root" . "name" "validate-application" "selector" (include "affinity-webhook.optedIn" .)) | nindent 2 }}
  {{- range $scopes }}
  {{- if .byValue }}
  {{- include "affinity-webhook.validateApplication" (dict "root" $ "name" (print "validate-application" .name) "selector" .selector) | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- $tenantOperations := list "CREATE" "UPDATE" }}
  {{- if ne (toString .Values.protectParentTenants) "false" }}{{ $tenantOperations = append $tenantOperations "DELETE" }}{{ end }}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "validate-tenant" "path" "/validate-tenant"
    "rules" (list (dict "apiGroups" (list "apps.cozystack.io") "apiVersions" (list "v1alpha1") "operations" $tenantOperations
    "resources" (list "tenants") "scope" "Namespaced"))
    "conditions" (include "affinity-webhook.notGoing" .)) | nindent 2 }}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "validate-affinityclass" "path" "/validate-affinityclass"
    "rules" (list (dict "apiGroups" (list "cozystack.io") "apiVersions" (list "v1alpha1") "operations" (list "DELETE")
    "resources" (list "affinityclasses") "scope" "Cluster"))) | nindent 2 }}
  {{- /* Only warns about a class that matches no node or will not work as the default, so it fails open. */}}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "warn-affinityclass" "path" "/validate-affinityclass"
    "rules" (list (dict "apiGroups" (list "cozystack.io") "apiVersions" (list "v1alpha1") "operations" (list "CREATE" "UPDATE")
    "resources" (list "affinityclasses") "scope" "Cluster"))
    "conditions" (include "affinity-webhook.newOrDefaultClass" .) "onFailure" "Ignore" "timeout" 1) | nindent 2 }}
  {{- /* Only warns, for example about a missing class. The admission policies reject invalid values. */}}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "warn-namespace" "path" "/validate-namespace"
    "rules" (list (dict "apiGroups" (list "") "apiVersions" (list "v1") "operations" (list "CREATE" "UPDATE")
    "resources" (list "namespaces") "scope" "Cluster"))
    "conditions" (include "affinity-webhook.changedNamespace" .) "onFailure" "Ignore" "timeout" 1) | nindent 2 }}
  {{- if not .Values.gkeAutopilot }}
  {{- include "affinity-webhook.warnMetadata" (dict "root" . "name" "warn-metadata" "selector" (include "affinity-webhook.optedIn" .)) | nindent 2 }}
  {{- range $scopes }}
  {{- if .byValue }}
  {{- include "affinity-webhook.warnMetadata" (dict "root" $ "name" (print "warn-metadata" .name) "selector" .selector) | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- /* After an outage, the warning about a NamespaceAffinity shows the leader that the API server reaches the server. */}}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "warn-policy" "path" "/validate-metadata"
    "rules" (list (dict "apiGroups" (list "cozystack.io") "apiVersions" (list "v1alpha1") "operations" (list "CREATE" "UPDATE")
    "resources" (list "affinityclasses" "affinityexemptions") "scope" "Cluster")
    (dict "apiGroups" (list "cozystack.io") "apiVersions" (list "v1alpha1") "operations" (list "CREATE")
    "resources" (list "namespaceaffinities") "scope" "Namespaced"))
    "conditions" (include "affinity-webhook.riskyPolicy" .) "onFailure" "Ignore" "timeout" 1) | nindent 2 }}
  {{- if .Values.previews.enabled }}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "preview-impact" "path" "/preview-impact"
    "rules" (include "affinity-webhook.policyRules" . | fromYamlArray) "conditions" (include "affinity-webhook.triedPolicy" .)
    "onFailure" "Ignore" "timeout" 10) | nindent 2 }}
  {{- end }}
  {{- if include "affinity-webhook.reservedNodesMode" . }}
  {{- include "affinity-webhook.reservedNodesEntries" . | trim | nindent 2 }}
  {{- end }}
{{- end }}
{{- include "affinity-webhook.configurations" (dict "root" . "kind" "ValidatingWebhookConfiguration" "entries" (include "affinity-webhook.validatingEntries" . | fromYamlArray)) }}
