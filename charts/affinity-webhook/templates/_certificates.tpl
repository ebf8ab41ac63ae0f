{{/* Where the server's TLS certificate comes from, and how the API server learns to trust it. */}}

{{/* The value of certificates.provider. Values reused from an older release do not have the key. */}}
{{- define "affinity-webhook.certificateProvider" -}}
{{- .Values.certificates.provider | default "cert-manager" }}
{{- end }}

{{/* The name of the Secret that the server mounts. */}}
{{- define "affinity-webhook.certificateSecret" -}}
{{- $provider := include "affinity-webhook.certificateProvider" . }}
{{- if eq $provider "existing" }}
{{- required "certificates.provider=existing requires certificates.secretName: the Secret that holds tls.crt and tls.key" .Values.certificates.secretName }}
{{- else if eq $provider "helm" }}
{{- /* A name of its own, because Helm does not adopt a Secret that cert-manager left behind. */}}
{{- include "affinity-webhook.fullname" . }}-helm-tls
{{- else }}
{{- include "affinity-webhook.fullname" . }}-tls
{{- end }}
{{- end }}

{{/*
The data of the helm provider's Secret, as JSON. An upgrade reads it from the installed Secret.
A new certificate is cached in the root context, so that all templates see the same one.
Nothing renews it, so the serving certificate is valid for as long as its CA.
*/}}
{{- define "affinity-webhook.helmCertificate" -}}
{{- if not (hasKey . "helmCertificate") }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (include "affinity-webhook.certificateSecret" .)).data | default dict }}
{{- if not (and (get $data "ca.crt") (get $data "tls.crt") (get $data "tls.key")) }}
{{- $name := include "affinity-webhook.fullname" . }}
{{- $host := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $ca := genCA (print $name "-ca") 3650 }}
{{- $leaf := genSignedCert $name nil (list $host (print $host ".cluster.local")) 3650 $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $leaf.Cert) "tls.key" (b64enc $leaf.Key) }}
{{- end }}
{{- $_ := set . "helmCertificate" (pick $data "ca.crt" "tls.crt" "tls.key") }}
{{- end }}
{{- toJson .helmCertificate }}
{{- end }}

{{/* The base64-encoded caBundle of every webhook. It is empty when cert-manager injects it. */}}
{{- define "affinity-webhook.caBundle" -}}
{{- $provider := include "affinity-webhook.certificateProvider" . }}
{{- if eq $provider "helm" }}
{{- get (include "affinity-webhook.helmCertificate" . | fromJson) "ca.crt" }}
{{- else if eq $provider "existing" }}
{{- $bundle := required "certificates.provider=existing requires certificates.caBundle: the PEM certificate of the CA that signed tls.crt" .Values.certificates.caBundle }}
{{- if not (contains "-----BEGIN CERTIFICATE-----" $bundle) }}
{{- $bundle = b64dec (nospace $bundle) }}
{{- end }}
{{- if not (contains "-----BEGIN CERTIFICATE-----" $bundle) }}
{{- fail "certificates.caBundle must be a PEM certificate, as text or base64-encoded; for example --set-file certificates.caBundle=ca.crt" }}
{{- end }}
{{- if contains "PRIVATE KEY-----" $bundle }}
{{- fail "certificates.caBundle contains a private key; give only the certificate of the CA" }}
{{- end }}
{{- b64enc $bundle }}
{{- end }}
{{- end }}

{{/*
The annotations field of a webhook configuration's metadata, with its leading newline and
indentation. It holds webhookAnnotations, and asks cert-manager to inject the caBundle if that is
the provider.
*/}}
{{- define "affinity-webhook.caInjection" -}}
{{- $annotations := deepCopy (.Values.webhookAnnotations | default dict) }}
{{- if eq (include "affinity-webhook.certificateProvider" .) "cert-manager" }}
{{- $_ := set $annotations "cert-manager.io/inject-ca-from" (printf "%s/%s" .Release.Namespace (include "affinity-webhook.fullname" .)) }}
{{- end }}
{{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
{{- end }}
{{- end }}
