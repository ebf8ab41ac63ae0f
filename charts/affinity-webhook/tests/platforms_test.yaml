suite: settings for GKE, EKS, OpenShift and Flux
release:
  name: affinity-webhook
  namespace: affinity-system
templates:
  - server/deployment.yaml
  - server/networkpolicy.yaml
  - server/resourcequota.yaml
  - ui/ui.yaml
tests:
  - it: uses the configured ports in flags and container ports
    template: server/deployment.yaml
    set:
      server: {port: 10250, metricsPort: 10261, probePort: 10262}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --webhook-port=10250}
      - contains: {path: "spec.template.spec.containers[0].args", content: "--metrics-bind-address=:10261"}
      - contains: {path: "spec.template.spec.containers[0].args", content: "--health-probe-bind-address=:10262"}
      - equal:
          path: spec.template.spec.containers[0].ports
          value: [{name: webhook, containerPort: 10250}, {name: metrics, containerPort: 10261}, {name: probes, containerPort: 10262}]

  - it: rejects one port used twice
    template: server/deployment.yaml
    set: {server.port: 8080}
    asserts:
      - failedTemplate: {errorPattern: "three different ports"}

  - it: keeps cluster DNS and rolls out without a spare node on the host network
    template: server/deployment.yaml
    set: {hostNetwork: true}
    asserts:
      - equal: {path: spec.template.spec.hostNetwork, value: true}
      - equal: {path: spec.template.spec.dnsPolicy, value: ClusterFirstWithHostNet}
      - equal: {path: spec.strategy.rollingUpdate, value: {maxUnavailable: 1, maxSurge: 0}}

  - it: rejects a NetworkPolicy that would have no effect on the host network
    template: server/networkpolicy.yaml
    set:
      hostNetwork: true
      networkPolicy: {enabled: true, apiServer: [{ipBlock: {cidr: 192.0.2.10/32}}]}
    asserts:
      - failedTemplate: {errorPattern: "hostNetwork"}

  - it: leaves user IDs to OpenShift and applies securityContext to the server
    template: server/deployment.yaml
    set:
      podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
      securityContext: {readOnlyRootFilesystem: false}
    asserts:
      - equal: {path: spec.template.spec.securityContext, value: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}}
      - equal:
          path: spec.template.spec.containers[0].securityContext
          value: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: false, capabilities: {drop: [ALL]}}

  - it: applies both security contexts to the UI
    template: ui/ui.yaml
    documentSelector: {path: kind, value: Deployment}
    set:
      podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
      securityContext: {readOnlyRootFilesystem: false}
      ui: {enabled: true, from: [{podSelector: {}}]}
    asserts:
      - equal: {path: spec.template.spec.securityContext, value: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}}
      - equal:
          path: spec.template.spec.containers[0].securityContext
          value: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: false, capabilities: {drop: [ALL]}}

  - it: creates the quota that GKE requires for the PriorityClass
    template: server/resourcequota.yaml
    asserts:
      - equal:
          path: spec.scopeSelector.matchExpressions
          value: [{scopeName: PriorityClass, operator: In, values: [system-cluster-critical]}]

  - it: creates no quota for another PriorityClass
    template: server/resourcequota.yaml
    set: {priorityClassName: high}
    asserts:
      - hasDocuments: {count: 0}

  - it: creates no quota when it is disabled
    template: server/resourcequota.yaml
    set: {resourceQuota.enabled: false}
    asserts:
      - hasDocuments: {count: 0}

  - it: makes valid labels from the version that Flux gives an OCI chart
    template: server/deployment.yaml
    chart: {version: 0.1.0+1a2b3c4d5e6f, appVersion: 0.1.0+build.1}
    asserts:
      - equal: {path: 'metadata.labels["helm.sh/chart"]', value: affinity-webhook-0.1.0_1a2b3c4d5e6f}
      - equal: {path: 'metadata.labels["app.kubernetes.io/version"]', value: 0.1.0_build.1}

  - it: shortens a long version to a label that ends in a letter or digit
    template: server/deployment.yaml
    chart: {version: 0.1.0-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa+1a2b3c4d5e6f}
    asserts:
      - equal: {path: 'metadata.labels["helm.sh/chart"]', value: affinity-webhook-0.1.0-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}
