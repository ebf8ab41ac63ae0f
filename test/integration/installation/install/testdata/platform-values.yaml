# The settings for EKS, OpenShift and Cozystack together.
certificates:
  provider: helm
hostNetwork: true
server: {port: 10260, metricsPort: 10261, probePort: 10262}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
podLabels: {test: platform}
global: {registry: registry.example}
_cluster: {root-host: example.org}
