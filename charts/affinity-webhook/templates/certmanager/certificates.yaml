{{/*
A long-lived CA signs short-lived serving certificates. With a self-signed serving certificate,
each renewal would change the caBundle before the kubelet updates the mounted Secret, and every
admission request in between would fail.
*/}}
{{- if eq .Values.certificates.provider "cert-manager" }}
{{- /* lookup finds nothing offline (helm template, Argo CD), where the cluster's APIs are unknown. */}}
{{- if not (.Capabilities.APIVersions.Has "cert-manager.io/v1") }}
{{- if lookup "v1" "Namespace" "" "kube-system" }}
{{- fail "cert-manager is not installed: the cluster does not serve cert-manager.io/v1. Install cert-manager, or set certificates.provider=helm for a self-signed certificate, or certificates.provider=existing for your own" }}
{{- end }}
{{- end }}
{{- include "affinity-webhook.checkSwitchToCertManager" . }}
{{- $name := include "affinity-webhook.fullname" . -}}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-selfsigned
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: {{ $name }}-ca
  secretName: {{ $name }}-ca
  duration: {{ .Values.certificates.ca.duration }}
  renewBefore: {{ .Values.certificates.ca.renewBefore }}
  # Keep the key when the CA is renewed, so that earlier serving certificates still verify.
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Never
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: {{ $name }}-selfsigned
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-ca
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  ca:
    secretName: {{ $name }}-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  secretName: {{ $name }}-tls
  duration: {{ .Values.certificates.leaf.duration }}
  renewBefore: {{ .Values.certificates.leaf.renewBefore }}
  dnsNames:
    - {{ $name }}.{{ .Release.Namespace }}.svc
    - {{ $name }}.{{ .Release.Namespace }}.svc.cluster.local
  usages:
    - digital signature
    - server auth
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Always
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: {{ $name }}-ca
{{- end }}
