---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu},
  spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, annotations: {affinity.cozystack.io/default-class: dc1},
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1}}, spec: {taints: []},
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "10"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: dc1, pool: gpu}}, spec: {taints: []},
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "10"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: app, namespace: shop, uid: daemons, annotations: {affinity.cozystack.io/class: dc1}},
  spec: {selector: {matchLabels: {app: app}}, template: {
    metadata: {labels: {app: app}, annotations: {affinity.cozystack.io/injected: '{"classes":["dc1"],"nodeSelector":{"zone":"dc1"}}'}},
    spec: {nodeSelector: {zone: dc1}, containers: [{name: main, image: app}]}}},
  status: {desiredNumberScheduled: 2}}
