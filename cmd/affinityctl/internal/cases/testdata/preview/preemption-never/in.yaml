---
{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: shop}, spec: {priorityClassName: polite, containers: [{name: main, resources: {requests: {cpu: 1}}}]}}
