---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web, namespace: shop, uid: d}
spec:
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {runtimeClassName: kata, containers: [{name: main, image: "app:1", resources: {requests: {cpu: 1}}}]}}
---
{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: kata}, handler: h, scheduling: {nodeSelector: {zone: a}}}
