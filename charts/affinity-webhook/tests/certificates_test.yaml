suite: certificate providers
release:
  name: affinity-webhook
  namespace: affinity-system
templates:
  - certmanager/certificates.yaml
  - server/certificate.yaml
  - server/deployment.yaml
  - webhook/release-touch.yaml
tests:
  - it: leaves the caBundle to cert-manager by default
    template: webhook/release-touch.yaml
    asserts:
      - equal: {path: 'metadata.annotations["cert-manager.io/inject-ca-from"]', value: affinity-system/affinity-webhook}
      - notExists: {path: "webhooks[0].clientConfig.caBundle"}

  - it: creates neither cert-manager objects nor a Secret for an existing certificate
    templates: [certmanager/certificates.yaml, server/certificate.yaml]
    set:
      certificates: {provider: existing, secretName: mine, caBundle: "-----BEGIN CERTIFICATE-----"}
    asserts:
      - hasDocuments: {count: 0}

  - it: encodes a PEM caBundle
    template: webhook/release-touch.yaml
    set:
      certificates: {provider: existing, secretName: mine, caBundle: "-----BEGIN CERTIFICATE-----"}
    asserts:
      - equal: {path: "webhooks[0].clientConfig.caBundle", value: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t}
      - notExists: {path: metadata.annotations}

  - it: accepts a caBundle that is already base64-encoded
    template: webhook/release-touch.yaml
    set:
      certificates: {provider: existing, secretName: mine, caBundle: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t}
    asserts:
      - equal: {path: "webhooks[0].clientConfig.caBundle", value: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t}

  - it: rejects a caBundle that is not a certificate
    template: webhook/release-touch.yaml
    set:
      certificates: {provider: existing, secretName: mine, caBundle: ca.crt}
    asserts:
      - failedTemplate: {errorPattern: "certificates.caBundle must be a PEM certificate"}

  - it: rejects a caBundle that contains a private key
    template: webhook/release-touch.yaml
    set:
      certificates: {provider: existing, secretName: mine, caBundle: "-----BEGIN CERTIFICATE----- -----BEGIN EC PRIVATE KEY-----"}
    asserts:
      - failedTemplate: {errorPattern: "contains a private key"}

  - it: requires a caBundle for an existing certificate
    template: webhook/release-touch.yaml
    set:
      certificates: {provider: existing, secretName: mine}
    asserts:
      - failedTemplate: {errorPattern: "requires certificates.caBundle"}

  - it: requires a secretName for an existing certificate
    template: webhook/release-touch.yaml
    set:
      certificates: {provider: existing, caBundle: "-----BEGIN CERTIFICATE-----"}
    asserts:
      - failedTemplate: {errorPattern: "requires certificates.secretName"}
