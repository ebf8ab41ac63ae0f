---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: a}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: b}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-old-0, namespace: shop, labels: {app: web, pod-template-hash: old}}, spec: {nodeName: n1, containers: [{name: main, resources: {requests: {cpu: 3}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-old-1, namespace: shop, labels: {app: web, pod-template-hash: old}}, spec: {nodeName: n2, containers: [{name: main, resources: {requests: {cpu: 3}}}]}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web-old, namespace: shop, uid: old, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: d, controller: true}]}
spec:
  template: {metadata: {labels: {app: web, pod-template-hash: old}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: 3}}}]}}
