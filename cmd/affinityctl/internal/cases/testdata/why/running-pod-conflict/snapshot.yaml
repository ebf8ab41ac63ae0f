---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, annotations: {affinity.cozystack.io/default-class: dc1},
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1}}, spec: {taints: []},
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "10"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: dc2}}, spec: {taints: []},
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "10"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: app, namespace: shop, uid: pod},
  spec: {nodeName: n2, nodeSelector: {zone: dc2}, containers: [{name: main, image: app}]}, status: {phase: Running}}
