apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: general
  annotations: {affinity.cozystack.io/is-default-class: "true"}
spec:
  nodeSelector: {pool: general}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: spare}
spec:
  nodeSelector: {pool: spare}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {pool: gpu}
  exclusive:
    taints: [{key: gpu, effect: NoSchedule}]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata: {name: provisioner}
spec:
  reason: creates volumes on every node
  usernames: ["system:serviceaccount:storage:provisioner"]
  namespaces: [storage]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: self-service}
rules:
  - {apiGroups: [""], resources: [namespaces, pods], verbs: [create, get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: self-service}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: self-service}
subjects:
  - {kind: User, name: developer}
  - {kind: ServiceAccount, namespace: storage, name: provisioner}
