suite: the upgrades that the chart refuses
release: {name: affinity-webhook, namespace: affinity-system, upgrade: true}
templates:
  - server/deployment.yaml
tests:
  - it: refuses to skip a minor version
    chart: {version: 0.10.0}
    kubernetesProvider:
      scheme: &scheme
        apps/v1/Deployment: {gvr: {group: apps, version: v1, resource: deployments}, namespaced: true}
        v1/Pod: {gvr: {version: v1, resource: pods}, namespaced: true}
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system, labels: {helm.sh/chart: affinity-webhook-0.8.3}}
    asserts:
      - failedTemplate: {errorPattern: 'from 0.8.3 to 0.10.0 skips .* install version 0.9 '}

  - it: refuses to go back two minor versions
    chart: {version: 0.8.0}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system, labels: {helm.sh/chart: affinity-webhook-0.10.1}}
    asserts:
      - failedTemplate: {errorPattern: 'install version 0.9 '}

  - it: reads the versions that Flux gives to an OCI chart
    chart: {version: 0.10.0+3c4d}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system, labels: {helm.sh/chart: affinity-webhook-0.7.0_1a2b}}
    asserts:
      - failedTemplate: {errorPattern: 'install version 0.8 '}

  - it: accepts the next minor version
    chart: {version: 0.10.2}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system, labels: {helm.sh/chart: affinity-webhook-0.9.0}}
        # The fake client can list only a kind of which it has an object.
        - &pod {apiVersion: v1, kind: Pod, metadata: {name: other, namespace: other}}
    asserts:
      - hasDocuments: {count: 1}

  - it: accepts the previous minor version
    chart: {version: 0.9.0}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system, labels: {helm.sh/chart: affinity-webhook-0.10.2}}
        - *pod
    asserts:
      - hasDocuments: {count: 1}

  - it: accepts the next major version
    chart: {version: 1.0.0}
    kubernetesProvider:
      scheme: *scheme
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: affinity-webhook, namespace: affinity-system, labels: {helm.sh/chart: affinity-webhook-0.10.0}}
        - *pod
    asserts:
      - hasDocuments: {count: 1}

  - it: refuses a value that no longer exists
    set: {failStaticReplay: auto}
    asserts:
      - failedTemplate: {errorPattern: failStaticReplay}

  - it: refuses reused values that lack a newer one
    set: {publishSettings: null}
    asserts:
      - failedTemplate: {errorPattern: publishSettings}
