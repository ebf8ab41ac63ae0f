{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: general}, spec: {nodeSelector: {pool: general}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {pool: general}}, status: {allocatable: {cpu: "8", pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: compute, namespace: shop}, spec: {hard: {pods: "1"}}, status: {hard: {pods: "1"}, used: {pods: "0"}}}
