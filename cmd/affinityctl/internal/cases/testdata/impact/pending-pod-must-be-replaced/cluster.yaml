---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'true'}, annotations: {}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc2}, spec: {nodeSelector: {zone: dc2}, tolerations: [{key: special, operator: Exists}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: dc2}}, spec: {taints: [{key: special, effect: NoSchedule}]},
  status: {allocatable: {cpu: "2", pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop, uid: db},
  spec: {replicas: 1, template: {spec: {nodeSelector: {zone: dc2}, containers: [{name: c, image: i}]}}}, status: {replicas: 1}}
---
{apiVersion: v1, kind: Pod, metadata: {name: db-0, namespace: shop, uid: db-0, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]},
  spec: {nodeSelector: {zone: dc2}, containers: [{name: c, image: i}]},
  status: {phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: no nodes are available}]}}
