---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-old-0, namespace: shop, labels: {app: web, pod-template-hash: old}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: web, uid: d, controller: true}]}, spec: {nodeName: n1, containers: [{name: main, resources: {requests: {cpu: 3}}}]}}
