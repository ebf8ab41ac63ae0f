# Stand-ins for what Cozystack installs before any tenant exists.
apiVersion: v1
kind: Namespace
metadata:
  name: tenant-root
  labels: {namespace.cozystack.io/host: example.org}
---
# The root's release has a name label that differs from that of every other Tenant.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: tenant-root
  namespace: tenant-root
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: Tenant
    apps.cozystack.io/application.name: tenant-root
spec:
  interval: 1h
  suspend: true
  chartRef: {kind: ExternalArtifact, name: tenant}
  values:
    allowedAffinityClasses: [dc1, dc2]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cozy:tenant
aggregationRule:
  clusterRoleSelectors:
    - matchLabels: {rbac.cozystack.io/aggregate-to-tenant: "true"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cozy:tenant:view
aggregationRule:
  clusterRoleSelectors:
    - matchLabels: {rbac.cozystack.io/aggregate-to-tenant-view: "true"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: tenant, namespace: tenant-root}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "cozy:tenant"}
subjects: [{kind: User, name: tenant}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: viewer, namespace: tenant-root}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "cozy:tenant:view"}
subjects: [{kind: User, name: viewer}]
---
# The operator is a cluster admin. The installer's hook may only patch namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: cozystack}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: cozystack, namespace: cozy-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: labeler}
rules: [{apiGroups: [""], resources: [namespaces], verbs: [get, patch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: labeler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: labeler}
subjects:
  - {kind: ServiceAccount, name: cozy-system-labeler, namespace: kube-system}
  - {kind: User, name: other-labeler}
