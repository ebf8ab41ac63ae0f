{{/*
The server may patch HelmReleases, to have them derived anew: RBAC knows no narrower right.
This narrows it to the annotation by which it does that. No admission policy can: one is asked
after our own mutating webhook, and cannot tell what that derived from what was sent. So it is a
mutating webhook, whose name sorts it before the others. The API server itself evaluates the
conditions; what meets them is refused, by the server or for want of it. It is a configuration
of its own, to stay when the glass is broken.
*/}}
{{- $account := include "affinity-webhook.fullname" . -}}
{{- define "affinity-webhook.beyondATouch" -}}
- name: by-the-server
  expression: {{ include "affinity-webhook.byTheServer" . }}
- name: more-than-a-touch
  expression: >-
    size(
    {{- include "affinity-webhook.changedKeys" (list "oldObject" "object" "" (list "metadata")) | nindent 4 }} +
    {{- include "affinity-webhook.changedKeys" (list "oldObject.metadata" "object.metadata" "" (list "annotations" "managedFields")) | nindent 4 }} +
    {{- include "affinity-webhook.changedKeys" (list "oldObject.metadata.?annotations.orValue({})" "object.metadata.?annotations.orValue({})" "" (list "affinity.cozystack.io/resolve")) | nindent 4 }}
    ) > 0
{{- end -}}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: 0-{{ $account }}-release-touch
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
  {{- include "affinity-webhook.caInjection" . }}
webhooks:
  {{- include "affinity-webhook.entry" (dict "root" . "name" "release-touch" "path" "/refuse-touch" "conditions" (include "affinity-webhook.beyondATouch" .)
    "rules" (list (dict "apiGroups" (list "helm.toolkit.fluxcd.io") "apiVersions" (list "*") "operations" (list "UPDATE")
    "resources" (list "helmreleases") "scope" "Namespaced"))) | nindent 2 }}
    reinvocationPolicy: Never
