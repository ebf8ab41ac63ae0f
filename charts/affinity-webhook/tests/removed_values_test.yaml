suite: the removed value failStatic, and the releases that had it
release: {name: affinity-webhook, namespace: affinity-system}
templates:
  - server/deployment.yaml
tests:
  - it: accepts the values that Helm keeps after the feature was turned off
    set: {failStatic: false, failStaticReplay: auto}
    asserts:
      - hasDocuments: {count: 1}

  - it: refuses values that turn it on
    set: {failStatic: true}
    asserts:
      - failedTemplate: {errorPattern: 'Upgrade to 0.16.0 first'}

  - it: refuses an upgrade that skips 0.16.0, even with a chosen mode
    set: {failStatic: false, platformNamespaces.mode: warn}
    kubernetesProvider:
      scheme:
        apps/v1/Deployment: {gvr: {group: apps, version: v1, resource: deployments}, namespaced: true}
        v1/Pod: {gvr: {version: v1, resource: pods}, namespaced: true}
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system}
          spec: {template: {spec: {containers: [{args: []}]}}}
    asserts:
      - failedTemplate: {errorPattern: 'Upgrade to 0.16.0 first'}
