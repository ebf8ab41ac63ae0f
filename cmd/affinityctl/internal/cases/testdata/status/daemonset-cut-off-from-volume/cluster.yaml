---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'true'}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1}}, status: {allocatable: {cpu: 4, memory: 16Gi, pods: 110},
  conditions: [{type: Ready, status: 'True'}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: dc2}}, status: {allocatable: {cpu: 4, memory: 16Gi, pods: 110},
  conditions: [{type: Ready, status: 'True'}]}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: 'yes'}},
  spec: {volumeName: data}, status: {phase: Bound}}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: data},
  spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [dc2]}]}]}}}}
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent, namespace: shop, uid: agent, annotations: {affinity.cozystack.io/class: dc1}},
  spec: {selector: {matchLabels: {app: a}}, template: {
    metadata: {labels: {app: a}, annotations: {affinity.cozystack.io/injected: '{"classes":["dc1"],"nodeSelector":{"zone":"dc1"}}'}},
    spec: {nodeSelector: {zone: dc1}, containers: [{name: c, image: app}], volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}},
  status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1}}
---
{apiVersion: v1, kind: Pod, metadata: {name: agent-1, namespace: shop, labels: {app: a},
    annotations: {affinity.cozystack.io/injected: '{"classes":["dc1"],"nodeSelector":{"zone":"dc1"}}'},
    ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: agent, uid: agent, controller: true}]},
  spec: {nodeSelector: {zone: dc1}, containers: [{name: c, image: app}], volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
    affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}}}},
  status: {phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: 0/2 nodes are available}]}}
