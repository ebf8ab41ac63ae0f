{{- $rules := list (dict "apiGroups" (list "") "apiVersions" (list "v1") "operations" (list "CREATE") "resources" (list "pods") "scope" "Namespaced") }}
{{- $conditions := include "affinity-webhook.notAMirror" . }}
{{- $onFailure := ternary "Ignore" "Fail" .Values.failStatic }}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: {{ include "affinity-webhook.fullname" . }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
  {{- include "affinity-webhook.caInjection" . }}
webhooks:
  {{- include "affinity-webhook.entry" (dict "root" . "name" "mutate-pod" "path" "/mutate-pod" "rules" $rules
    "selector" (include "affinity-webhook.optedIn" .) "conditions" $conditions "onFailure" $onFailure) | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- if .Values.platformNamespaces.labelKey }}
  {{- include "affinity-webhook.entry" (dict "root" . "name" "mutate-pod-platform" "path" "/mutate-pod" "rules" $rules
    "selector" (include "affinity-webhook.platform" .) "conditions" $conditions "onFailure" $onFailure) | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- end }}
  {{- $releases := include "affinity-webhook.releaseRules" . | fromYamlArray }}
  {{- $root := . }}
  {{- $scopes := dict "" (include "affinity-webhook.optedIn" .) }}
  {{- if .Values.platformNamespaces.labelKey }}
  {{- $scopes = set $scopes "-platform" (include "affinity-webhook.platform" .) }}
  {{- end }}
  {{- range $suffix, $selector := $scopes }}
  {{- include "affinity-webhook.entry" (dict "root" $root "name" (print "mutate-helmrelease" $suffix) "path" "/mutate-helmrelease" "rules" $releases
    "selector" $selector "conditions" (include "affinity-webhook.changedRelease" $root)) | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- include "affinity-webhook.entry" (dict "root" $root "name" (print "settle-helmrelease" $suffix) "path" "/mutate-helmrelease" "rules" $releases
    "selector" $selector "conditions" (include "affinity-webhook.settledRelease" $root) "onFailure" "Ignore") | nindent 2 }}
    reinvocationPolicy: IfNeeded
  {{- end }}
