# Webhooks that allow every Pod. The benchmark points them at its bare server.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: empty
webhooks:
  - name: label.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig:
      service: {path: /patch/empty-label-pair.patch}
    rules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: [empty-label-pair]}
  - name: inject.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig:
      service: {path: /patch/empty-inject-pair.patch}
    rules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: [empty-inject-pair]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: empty
webhooks:
  - name: validate.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig:
      service: {path: /validate-pod}
    rules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: [empty-validator, empty-label-pair, empty-inject-pair]}
