suite: the cozystack-values Secret
release: {name: tenant-acme, namespace: tenant-root}
templates: [secret.yaml]
tests:
  - it: holds the tenant's allowed and default classes
    set: {allowedAffinityClasses: [dc1, dc2], defaultAffinityClass: dc1}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _namespace:
              allowedAffinityClasses:
              - dc1
              - dc2
              defaultAffinityClass: dc1

  - it: omits the list when no tenant sets one
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _namespace: {}

  - it: treats a null list as absent
    set: {allowedAffinityClasses: null, defaultAffinityClass: null}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _namespace: {}

  - it: keeps an empty list, which allows no class
    set: {allowedAffinityClasses: []}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _namespace:
              allowedAffinityClasses: []

  - it: inherits unset and unrelated values from the parent
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _cluster:
        #   host: example.com
        # _namespace:
        #   allowedAffinityClasses:
        #   - dc1
        #   - dc2
        #   defaultAffinityClass: dc1
        #   monitoring: tenant-root
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X2NsdXN0ZXI6CiAgaG9zdDogZXhhbXBsZS5jb20KX25hbWVzcGFjZToKICBhbGxvd2VkQWZmaW5pdHlDbGFzc2VzOgogIC0gZGMxCiAgLSBkYzIKICBkZWZhdWx0QWZmaW5pdHlDbGFzczogZGMxCiAgbW9uaXRvcmluZzogdGVuYW50LXJvb3QK}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _cluster:
              host: example.com
            _namespace:
              allowedAffinityClasses:
              - dc1
              - dc2
              defaultAffinityClass: dc1
              monitoring: tenant-root

  - it: intersects the list with the parent's, in the tenant's order
    set: {allowedAffinityClasses: [dc2, dc3]}
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _cluster:
        #   host: example.com
        # _namespace:
        #   allowedAffinityClasses:
        #   - dc1
        #   - dc2
        #   defaultAffinityClass: dc1
        #   monitoring: tenant-root
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X2NsdXN0ZXI6CiAgaG9zdDogZXhhbXBsZS5jb20KX25hbWVzcGFjZToKICBhbGxvd2VkQWZmaW5pdHlDbGFzc2VzOgogIC0gZGMxCiAgLSBkYzIKICBkZWZhdWx0QWZmaW5pdHlDbGFzczogZGMxCiAgbW9uaXRvcmluZzogdGVuYW50LXJvb3QK}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _cluster:
              host: example.com
            _namespace:
              allowedAffinityClasses:
              - dc2
              monitoring: tenant-root

  - it: uses the parent's default when its own is not allowed
    set: {allowedAffinityClasses: [dc1, dc3], defaultAffinityClass: dc3}
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _cluster:
        #   host: example.com
        # _namespace:
        #   allowedAffinityClasses:
        #   - dc1
        #   - dc2
        #   defaultAffinityClass: dc1
        #   monitoring: tenant-root
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X2NsdXN0ZXI6CiAgaG9zdDogZXhhbXBsZS5jb20KX25hbWVzcGFjZToKICBhbGxvd2VkQWZmaW5pdHlDbGFzc2VzOgogIC0gZGMxCiAgLSBkYzIKICBkZWZhdWx0QWZmaW5pdHlDbGFzczogZGMxCiAgbW9uaXRvcmluZzogdGVuYW50LXJvb3QK}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _cluster:
              host: example.com
            _namespace:
              allowedAffinityClasses:
              - dc1
              defaultAffinityClass: dc1
              monitoring: tenant-root

  - it: prefers its own default to the parent's
    set: {defaultAffinityClass: dc2}
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _cluster:
        #   host: example.com
        # _namespace:
        #   allowedAffinityClasses:
        #   - dc1
        #   - dc2
        #   defaultAffinityClass: dc1
        #   monitoring: tenant-root
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X2NsdXN0ZXI6CiAgaG9zdDogZXhhbXBsZS5jb20KX25hbWVzcGFjZToKICBhbGxvd2VkQWZmaW5pdHlDbGFzc2VzOgogIC0gZGMxCiAgLSBkYzIKICBkZWZhdWx0QWZmaW5pdHlDbGFzczogZGMxCiAgbW9uaXRvcmluZzogdGVuYW50LXJvb3QK}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _cluster:
              host: example.com
            _namespace:
              allowedAffinityClasses:
              - dc1
              - dc2
              defaultAffinityClass: dc2
              monitoring: tenant-root

  - it: allows no class when the parent allows none
    set: {allowedAffinityClasses: [dc1], defaultAffinityClass: dc1}
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _namespace:
        #   allowedAffinityClasses: []
        #   defaultAffinityClass: dc1
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X25hbWVzcGFjZToKICBhbGxvd2VkQWZmaW5pdHlDbGFzc2VzOiBbXQogIGRlZmF1bHRBZmZpbml0eUNsYXNzOiBkYzEK}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _namespace:
              allowedAffinityClasses: []

  - it: inherits an empty list
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _namespace:
        #   allowedAffinityClasses: []
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X25hbWVzcGFjZToKICBhbGxvd2VkQWZmaW5pdHlDbGFzc2VzOiBbXQo=}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _namespace:
              allowedAffinityClasses: []

  - it: inherits only from the direct parent
    release: {name: web, namespace: tenant-acme}
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _cluster:
        #   host: example.com
        # _namespace:
        #   allowedAffinityClasses:
        #   - dc1
        #   - dc2
        #   defaultAffinityClass: dc1
        #   monitoring: tenant-root
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-acme}
          data: {values.yaml: X2NsdXN0ZXI6CiAgaG9zdDogZXhhbXBsZS5jb20KX25hbWVzcGFjZToKICBhbGxvd2VkQWZmaW5pdHlDbGFzc2VzOgogIC0gZGMxCiAgLSBkYzIKICBkZWZhdWx0QWZmaW5pdHlDbGFzczogZGMxCiAgbW9uaXRvcmluZzogdGVuYW50LXJvb3QK}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme-web}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _cluster:
              host: example.com
            _namespace:
              allowedAffinityClasses:
              - dc1
              - dc2
              defaultAffinityClass: dc1
              monitoring: tenant-root

  - it: treats null in the parent's values as absent
    set: {allowedAffinityClasses: [dc1]}
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _cluster: null
        # _namespace: null
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X2NsdXN0ZXI6IG51bGwKX25hbWVzcGFjZTogbnVsbAo=}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-acme}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _cluster: null
            _namespace:
              allowedAffinityClasses:
              - dc1

  - it: does not inherit classes from itself in tenant-root, but keeps other values
    release: {name: tenant-root, namespace: tenant-root}
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _cluster:
        #   host: example.com
        # _namespace:
        #   allowedAffinityClasses:
        #   - dc1
        #   - dc2
        #   defaultAffinityClass: dc1
        #   monitoring: tenant-root
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X2NsdXN0ZXI6CiAgaG9zdDogZXhhbXBsZS5jb20KX25hbWVzcGFjZToKICBhbGxvd2VkQWZmaW5pdHlDbGFzc2VzOgogIC0gZGMxCiAgLSBkYzIKICBkZWZhdWx0QWZmaW5pdHlDbGFzczogZGMxCiAgbW9uaXRvcmluZzogdGVuYW50LXJvb3QK}
    asserts:
      - equal: {path: metadata.namespace, value: tenant-root}
      - equal:
          path: stringData["values.yaml"]
          value: |
            _cluster:
              host: example.com
            _namespace:
              monitoring: tenant-root

  - it: fails when the parent's Secret is not valid YAML
    kubernetesProvider:
      scheme:
        "v1/Secret": {gvr: {version: v1, resource: secrets}, namespaced: true}
      objects:
        # _namespace: [
        - apiVersion: v1
          kind: Secret
          metadata: {name: cozystack-values, namespace: tenant-root}
          data: {values.yaml: X25hbWVzcGFjZTogWwo=}
    asserts:
      - failedTemplate: {errorPattern: 'Secret tenant-root/cozystack-values: values.yaml: '}
