suite: the recommended profile
release:
  name: affinity-webhook
  namespace: affinity-system
templates:
  - server/deployment.yaml
  - webhook/validating.yaml
tests:
  - it: installs in one command
    template: server/deployment.yaml
    values: [../values-cluster.yaml]
    kubernetesProvider:
      scheme:
        v1/Pod: {gvr: {version: v1, resource: pods}, namespaced: true}
      objects: []
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-all=warn}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-inject}
      - contains: {path: "spec.template.spec.containers[0].args", content: --reserved-nodes=deny}

  - it: leaves the namespaces of a labelKey in deny mode
    template: server/deployment.yaml
    values: [../values-cluster.yaml]
    set:
      platformNamespaces: {labelKey: example.org/tenant}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-mode=deny}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-all=warn}

  - it: keeps Cozystack's audit mode, before its profile
    template: server/deployment.yaml
    values: [../values-cluster.yaml, ../values-cozystack.yaml]
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-label=namespace.cozystack.io/host}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-mode=audit}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-all=audit}

  - it: keeps Cozystack's audit mode, after its profile
    template: server/deployment.yaml
    values: [../values-cozystack.yaml, ../values-cluster.yaml]
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-label=namespace.cozystack.io/host}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-mode=audit}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-all=audit}

  # These files come before the profile, which would override their mode if it set one.
  - it: keeps Cozystack's tenants in deny mode
    template: server/deployment.yaml
    values: [../values-cozystack.yaml, values/platform-deny.yaml, ../values-cluster.yaml]
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-mode=deny}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-all=warn}

  - it: lets a later file put Cozystack's tenants in deny mode
    template: server/deployment.yaml
    values: [../values-cluster.yaml, ../values-cozystack.yaml, values/platform-deny.yaml]
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-mode=deny}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-all=warn}

  - it: fails closed for no plain Pod of an unlabelled namespace
    template: webhook/validating.yaml
    documentSelector: {path: metadata.name, value: affinity-webhook-platform-namespaces}
    values: [../values-cluster.yaml]
    asserts:
      - equal: {path: 'webhooks[?(@.name == "validate-pod-all.affinity.cozystack.io")].failurePolicy', value: Ignore}
      - equal: {path: 'webhooks[?(@.name == "validate-pod-all.affinity.cozystack.io")].clientConfig.service.path', value: /validate-pod/warn}

  # The server denies a Pod that it cannot evaluate within 3 seconds. With a shorter timeout, this entry admits it.
  - it: waits for a slow denial while a namespace enters or leaves deny mode
    template: webhook/validating.yaml
    documentSelector: {path: metadata.name, value: affinity-webhook-reserved-nodes}
    values: [../values-cluster.yaml, values/platform-deny.yaml]
    asserts:
      - equal: {path: 'webhooks[?(@.name == "reserved-nodes-platform-deny.affinity.cozystack.io")].failurePolicy', value: Ignore}
      - equal: {path: 'webhooks[?(@.name == "reserved-nodes-platform-deny.affinity.cozystack.io")].timeoutSeconds', value: 5}
      - equal: {path: 'webhooks[?(@.name == "reserved-nodes-labelled.affinity.cozystack.io")].timeoutSeconds', value: 2}
