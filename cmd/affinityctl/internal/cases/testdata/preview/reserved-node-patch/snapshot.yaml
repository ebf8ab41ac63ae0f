# Injection is off, so the Pod cannot be kept off the reserved node.
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu},
  spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop,
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1}}, spec: {taints: []},
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "10"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: dc1, pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]},
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "10"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {zone: dc1}}, spec: {taints: [{key: spot, effect: NoSchedule}]},
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "10"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: app, namespace: shop, uid: pod},
  spec: {nodeName: n1, nodeSelector: {zone: dc1}, containers: [{name: main, image: app}]}, status: {phase: Running}}
