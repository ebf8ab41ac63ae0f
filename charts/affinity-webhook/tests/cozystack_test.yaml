suite: the Cozystack profile
release:
  name: affinity-webhook
  namespace: affinity-system
values:
  - ../values-cozystack.yaml
templates:
  - server/deployment.yaml
  - server/networkpolicy.yaml
  - crd/crds.yaml
tests:
  - it: starts in audit with injection
    template: server/deployment.yaml
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-mode=audit}
      - contains: {path: "spec.template.spec.containers[0].args", content: --platform-inject}

  - it: leaves the Tenant API to Cozystack
    template: crd/crds.yaml
    asserts:
      - notEqual: {path: metadata.name, value: tenants.apps.cozystack.io}

  - it: admits Cozystack's API server through the NetworkPolicy
    template: server/networkpolicy.yaml
    set:
      networkPolicy: {enabled: true, apiServer: [{ipBlock: {cidr: 192.0.2.10/32}}]}
    asserts:
      - equal:
          path: spec.ingress[0].from
          value:
            - ipBlock: {cidr: 192.0.2.10/32}
            - namespaceSelector:
                matchLabels: {kubernetes.io/metadata.name: cozy-system}
              podSelector:
                matchLabels: {app: cozystack-api}
