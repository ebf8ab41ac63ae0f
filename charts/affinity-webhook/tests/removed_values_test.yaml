suite: the removed value failStatic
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
      - failedTemplate: {errorPattern: 'With the chart of 0.15.0, set failStatic=false'}

  - it: refuses to turn it off in the same upgrade
    set: {failStatic: false}
    kubernetesProvider:
      scheme:
        apps/v1/Deployment: {gvr: {group: apps, version: v1, resource: deployments}, namespaced: true}
        v1/Pod: {gvr: {version: v1, resource: pods}, namespaced: true}
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system}
          spec: {template: {spec: {containers: [{args: [--fail-static=affinity-system/affinity-webhook-fail-static]}]}}}
    asserts:
      - failedTemplate: {errorPattern: 'With the chart of 0.15.0, set failStatic=false'}
