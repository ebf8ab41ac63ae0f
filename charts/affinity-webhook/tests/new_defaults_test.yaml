suite: an upgrade of an installation that has kept the defaults of 0.15.0
release: {name: affinity-webhook, namespace: affinity-system}
templates:
  - server/deployment.yaml
tests:
  - it: stops the default installation
    kubernetesProvider:
      scheme: &scheme
        apps/v1/Deployment: {gvr: {group: apps, version: v1, resource: deployments}, namespaced: true}
        v1/Pod: {gvr: {version: v1, resource: pods}, namespaced: true}
      objects:
        # The fake client can list only a kind of which it has an object.
        - &unrelatedPod {apiVersion: v1, kind: Pod, metadata: {name: other, namespace: elsewhere}}
        - apiVersion: apps/v1
          kind: Deployment
          metadata: &oldDefaults {name: affinity-webhook, namespace: affinity-system, annotations: {affinity-webhook/standard-mode: "false"}}
          spec: {template: {spec: {containers: [{args: [--platform-all=warn, --platform-inject, --reserved-nodes=deny, --wait-for-server]}]}}}
    asserts:
      - failedTemplate: {errorPattern: '(?s)status --platform-all=standard\n.*Then upgrade:.*mode=standard.*present rules.*--set platformNamespaces.mode=warn.\n'}

  - it: goes on in standard mode if that is chosen
    set: {platformNamespaces.mode: standard}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: [--platform-all=warn, --platform-inject, --reserved-nodes=deny, --wait-for-server]}]}}}
    asserts:
      - hasDocuments: {count: 1}

  - it: goes on with the old rules
    set: {platformNamespaces.mode: warn}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: [--platform-all=warn, --platform-inject, --reserved-nodes=deny, --wait-for-server]}]}}}
    asserts:
      - hasDocuments: {count: 1}

  - it: stops an installation without values, and names two steps
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: []}]}}}
    asserts:
      - failedTemplate: {errorPattern: '(?s)status --platform-all=standard --platform-inject --reserved-nodes=deny\n.*mode=warn.*mode=standard.*all=false,platformNamespaces.inject=false,reservedNodes.mode=off,waitForServer=false'}

  - it: lets that installation take the first step
    set: {platformNamespaces.mode: warn}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: []}]}}}
    asserts:
      - hasDocuments: {count: 1}

  - it: lets that installation keep its rules
    set: {platformNamespaces.all: false, reservedNodes.mode: "off"}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: []}]}}}
    asserts:
      - hasDocuments: {count: 1}

  - it: does not take a mode that Helm has kept for a choice
    set: {platformNamespaces.labelKey: host, platformNamespaces.mode: audit}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: [--platform-label=host, --platform-mode=audit, --platform-inject]}]}}}
    asserts:
      - failedTemplate: {errorPattern: '(?s)status --platform-all=audit --reserved-nodes=deny\n.*present rules.*--set platformNamespaces.all=false,reservedNodes.mode=off,waitForServer=false'}

  - it: advises no mode that relaxes the namespaces of a platform
    set: {platformNamespaces.labelKey: host}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: [--platform-label=host, --platform-mode=deny, --platform-all=warn, --platform-inject, --reserved-nodes=deny, --wait-for-server]}]}}}
    asserts:
      - failedTemplate: {errorPattern: '(?s)present rules.*--set platformNamespaces.mode=deny'}

  - it: advises no step through warn mode to a server that is in it
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: [--platform-all=warn]}]}}}
    asserts:
      - failedTemplate: {errorPattern: 'enforce=warn.\n\nTo keep the present rules'}

  - it: does not stop an installation in standard mode
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: [--platform-all=standard, --platform-inject, --reserved-nodes=deny, --wait-for-server]}]}}}
    asserts:
      - equal: {path: 'metadata.annotations["affinity-webhook/standard-mode"]', value: "true"}

  - it: does not stop a second upgrade with --reuse-values
    set: {failStaticReplay: auto}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: *oldDefaults
          spec: {template: {spec: {containers: [{args: []}]}}}
    asserts:
      - equal: {path: 'metadata.annotations["affinity-webhook/standard-mode"]', value: "false"}

  - it: stops no later upgrade
    kubernetesProvider:
      scheme: *scheme
      objects:
        - *unrelatedPod
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system, annotations: {affinity-webhook/standard-mode: "true"}}
          spec: {template: {spec: {containers: [{args: [--platform-all=warn, --platform-inject, --reserved-nodes=deny, --wait-for-server]}]}}}
    asserts:
      - hasDocuments: {count: 1}

  - it: refuses standard mode beside a replica that would not inject
    set: {platformNamespaces.mode: standard}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - apiVersion: v1
          kind: Pod
          metadata:
            name: old
            namespace: affinity-system
            labels: {app.kubernetes.io/name: affinity-webhook, app.kubernetes.io/instance: affinity-webhook}
          spec: {containers: [{name: server}]}
          status: {phase: Running}
    asserts:
      - failedTemplate: {errorPattern: 'while Pod old runs.*mode=warn and wait.*mode=standard'}
