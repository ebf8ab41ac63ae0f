suite: web UI
release:
  name: affinity-webhook
  namespace: affinity-system
templates:
  - ui/ui.yaml
tests:
  - it: is not deployed by default
    asserts:
      - hasDocuments: {count: 0}

  - it: has no credentials of its own
    set:
      ui: {enabled: true, from: [{podSelector: {matchLabels: {app: proxy}}}]}
    documentSelector: {path: kind, value: Deployment}
    asserts:
      - equal: {path: spec.template.spec.automountServiceAccountToken, value: false}
      - notExists: {path: spec.template.spec.serviceAccountName}
      - equal: {path: spec.template.spec.nodeSelector, value: {kubernetes.io/os: linux}}
      - contains: {path: "spec.template.spec.containers[0].args", content: --behind-proxy}
      - notMatchRegex: {path: "spec.template.spec.containers[0].args[6]", pattern: token}
      - equal: {path: "spec.template.spec.containers[0].securityContext.readOnlyRootFilesystem", value: true}

  - it: gets the same policy flags as the server
    set:
      server.tenantSource: helmreleases
      binaryAffinity.refuseWeights: true
      ui: {enabled: true, hosts: [affinity.example.com], from: [{podSelector: {}}]}
    documentSelector: {path: kind, value: Deployment}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --tenant-source=helmreleases}
      - contains: {path: "spec.template.spec.containers[0].args", content: --refuse-weights}
      - notContains: {path: "spec.template.spec.containers[0].args", content: --platform-all=off}
      - notContains: {path: "spec.template.spec.containers[0].args", content: --platform-inject=false}
      - notContains: {path: "spec.template.spec.containers[0].args", content: --reserved-nodes=off}
      - contains: {path: "spec.template.spec.containers[0].args", content: --host=affinity.example.com}

  - it: is told which settings are off, because affinityctl assumes the chart's defaults
    set:
      platformNamespaces.all: false
      reservedNodes.mode: "off"
      ui: {enabled: true, from: [{podSelector: {}}]}
    documentSelector: {path: kind, value: Deployment}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-all=off}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-inject=false}
      - contains: {path: "spec.template.spec.containers[0].args", content: --reserved-nodes=off}

  - it: accepts connections only from the proxy
    set:
      ui: {enabled: true, from: [{podSelector: {matchLabels: {app: proxy}}}]}
    documentSelector: {path: kind, value: NetworkPolicy}
    asserts:
      - equal: {path: "spec.ingress[0].from[0].podSelector.matchLabels.app", value: proxy}
      - equal: {path: "spec.podSelector.matchLabels[\"app.kubernetes.io/name\"]", value: affinity-webhook-ui}

  - it: requires ui.from
    set:
      ui.enabled: true
    asserts:
      - failedTemplate: {errorPattern: "ui.from must"}
