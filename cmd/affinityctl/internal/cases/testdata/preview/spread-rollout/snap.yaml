---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: a}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: b}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {kubernetes.io/hostname: n3, zone: a}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n4, labels: {kubernetes.io/hostname: n4, zone: a}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}, annotations: {}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: a}, spec: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: Exists}]}], topologySpread: [{topologyKey: zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-old-0, namespace: shop, labels: {app: web, pod-template-hash: old, affinity.cozystack.io/workload: deployment-web}}, spec: {nodeName: n2, containers: [{name: main, resources: {requests: {cpu: 100m}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-old-1, namespace: shop, labels: {app: web, pod-template-hash: old, affinity.cozystack.io/workload: deployment-web}}, spec: {nodeName: n2, containers: [{name: main, resources: {requests: {cpu: 100m}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-old-2, namespace: shop, labels: {app: web, pod-template-hash: old, affinity.cozystack.io/workload: deployment-web}}, spec: {nodeName: n2, containers: [{name: main, resources: {requests: {cpu: 100m}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-old-3, namespace: shop, labels: {app: web, pod-template-hash: old, affinity.cozystack.io/workload: deployment-web}}, spec: {nodeName: n2, containers: [{name: main, resources: {requests: {cpu: 100m}}}]}}
