{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: a}, spec: {nodeSelector: {pool: a}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: shop, uid: p, annotations: {affinity.cozystack.io/class: a}}, spec: {nodeName: n1, containers: [{name: m}]}}
