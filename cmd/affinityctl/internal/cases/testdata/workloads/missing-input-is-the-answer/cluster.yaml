{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: general}, spec: {nodeSelector: {pool: general}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a, labels: {pool: general}}, status: {allocatable: {pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
