{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: amd64, annotations: {affinity.cozystack.io/is-default-class: "true"}},
 spec: {nodeSelector: {kubernetes.io/arch: amd64}}}
---
{apiVersion: v1, kind: Node, metadata: {name: amd64, labels: {kubernetes.io/arch: amd64}},
 status: {allocatable: {cpu: "8", pods: "20", nvidia.com/gpu: "8"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: arm64, labels: {kubernetes.io/arch: arm64}},
 status: {allocatable: {cpu: "8", pods: "20", nvidia.com/gpu: "8"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
