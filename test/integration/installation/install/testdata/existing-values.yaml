# Values that an administrator could have set for the previous release.
image:
  repository: registry.example/team/affinity-webhook
  tag: v1
replicas: 3
server:
  logLevel: debug
certificates:
  leaf: {duration: 1440h, renewBefore: 480h}
platformNamespaces:
  labelKey: platform.example.org/tenant
namespaceLabels:
  users: ["system:serviceaccount:flux-system:helm-controller"]
ownerKinds:
  - {group: example.com, resources: [widgets]}
