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
---
{apiVersion: v1, kind: Pod, metadata: {namespace: shop, name: web}, status: {phase: Running},
 spec: {nodeName: amd64, tolerations: [{key: spot, operator: Exists}],
  containers: [{name: c, image: app, resources: {requests: {cpu: 500m, nvidia.com/gpu: "1"}, limits: {nvidia.com/gpu: "1"}}}]}}
