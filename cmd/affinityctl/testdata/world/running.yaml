# What runs in a namespace before it is governed.
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec: {nodeSelector: {topology.kubernetes.io/zone: dc1}}
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {topology.kubernetes.io/zone: dc1}}
---
# Its class stands in a ConfigMap alone.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: shop, uid: hr-web, generation: 1}
spec: {valuesFrom: [{kind: ConfigMap, name: common}]}
status: {observedGeneration: 1, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: common, namespace: shop}
data: {values.yaml: "affinityClass: dc1"}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent, namespace: shop, uid: ds-agent, labels: {helm.toolkit.fluxcd.io/name: web}}
spec: {template: {spec: {containers: [{name: c, image: c}]}}}
status: {desiredNumberScheduled: 1, currentNumberScheduled: 1}
---
apiVersion: v1
kind: Pod
metadata: {name: agent-x, namespace: shop, uid: p-agent, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: agent, uid: ds-agent, controller: true}]}
spec: {nodeName: node-a, containers: [{name: c, image: c}]}
status: {phase: Running}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: ledger, namespace: shop, uid: c-ledger, labels: {helm.toolkit.fluxcd.io/name: web}}
spec: {instances: 1}
---
apiVersion: v1
kind: Pod
metadata: {name: ledger-1, namespace: shop, uid: p-ledger, ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: ledger, uid: c-ledger, controller: true}]}
spec: {nodeName: node-a, containers: [{name: c, image: c}]}
status: {phase: Running}
---
# It goes: what takes its place is another.
apiVersion: v1
kind: Pod
metadata: {name: leaving, namespace: shop, uid: p-leaving, deletionTimestamp: "$NOW", labels: {helm.toolkit.fluxcd.io/name: web}}
spec: {nodeName: node-a, containers: [{name: c, image: c}]}
status: {phase: Running}
---
# One Pod too many, while it is scaled down.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shrinking, namespace: shop, uid: s-shrinking, labels: {helm.toolkit.fluxcd.io/name: web}}
spec: {replicas: 1, template: {spec: {nodeSelector: {topology.kubernetes.io/zone: dc1}, containers: [{name: c, image: c}]}}}
status: {replicas: 2}
