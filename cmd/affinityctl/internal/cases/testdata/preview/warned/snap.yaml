---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: a}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: b}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "false"}, annotations: {}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: a}, spec: {nodeSelector: {zone: a}}}
