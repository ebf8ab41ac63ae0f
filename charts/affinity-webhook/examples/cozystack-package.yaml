# Has Cozystack manage the server as a Package. Replace the Git repository and the image with your own.
# See docs/install/cozystack.md.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: affinityclass, namespace: cozy-system}
spec:
  interval: 1h
  url: https://git.example/team/affinityclass
  ref: {tag: v0.18.0}
---
apiVersion: cozystack.io/v1alpha1
kind: PackageSource
metadata: {name: affinityclass}
spec:
  sourceRef: {kind: GitRepository, name: affinityclass, namespace: cozy-system, path: charts}
  variants:
    - name: default
      dependsOn: [cozystack.cert-manager, cozystack.cozystack-engine]
      components:
        - name: affinity-webhook
          path: affinity-webhook
          valuesFiles: [values.yaml, values-cozystack.yaml]
          install: {namespace: affinity-system}
---
apiVersion: cozystack.io/v1alpha1
kind: Package
metadata: {name: affinityclass}
spec:
  variant: default
  components:
    affinity-webhook:
      values:
        image: {repository: registry.example/team/affinity-webhook, tag: v0.18.0}
