# A read-only account with which CI can run gate.sh.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: policy-gate
  namespace: affinity-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: policy-gate
rules:
  - {verbs: [get, list], apiGroups: [""], resources: [nodes, persistentvolumes]}
  - {verbs: [get, list], apiGroups: [storage.k8s.io, node.k8s.io, scheduling.k8s.io], resources: ["*"]}
  - {verbs: [get, list], apiGroups: [karpenter.sh], resources: [nodepools]}
  # Add the API groups of your own operators, so that the owners of all Pods can be read.
  - {verbs: [get, list], apiGroups: [helm.toolkit.fluxcd.io, postgresql.cnpg.io], resources: ["*"]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: policy-gate
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: policy-gate}
subjects:
  - {kind: ServiceAccount, name: policy-gate, namespace: affinity-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: policy-gate-view
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects:
  - {kind: ServiceAccount, name: policy-gate, namespace: affinity-system}
