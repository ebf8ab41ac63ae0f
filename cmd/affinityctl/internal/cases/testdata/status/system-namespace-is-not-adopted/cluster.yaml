---
{apiVersion: v1, kind: Namespace, metadata: {name: kube-public, annotations: {affinity.cozystack.io/allowed-classes: general}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: general}, spec: {nodeSelector: {pool: general}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {pool: general}}, status: {conditions: [{type: Ready, status: "True"}]}}
