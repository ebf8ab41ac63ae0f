suite: the mode of a tenant's namespace
templates:
  - namespace.yaml
release:
  name: web
  namespace: tenant-acme
tests:
  - it: is never less strict than the parent's
    set: {enforce: audit}
    kubernetesProvider:
      scheme:
        v1/Namespace:
          gvr: {version: v1, resource: namespaces}
          namespaced: false
      objects:
        - apiVersion: v1
          kind: Namespace
          metadata: {name: tenant-acme, labels: {affinity.cozystack.io/enforce: deny}}
    asserts:
      - equal: {path: 'metadata.labels["affinity.cozystack.io/enforce"]', value: deny}
  - it: may be stricter than the parent's
    set: {enforce: deny}
    kubernetesProvider:
      scheme:
        v1/Namespace:
          gvr: {version: v1, resource: namespaces}
          namespaced: false
      objects:
        - apiVersion: v1
          kind: Namespace
          metadata: {name: tenant-acme, labels: {affinity.cozystack.io/enforce: warn}}
    asserts:
      - equal: {path: 'metadata.labels["affinity.cozystack.io/enforce"]', value: deny}
