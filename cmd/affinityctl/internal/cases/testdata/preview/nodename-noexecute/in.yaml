---
{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: shop}, spec: {nodeName: n1, containers: [{name: main, resources: {requests: {cpu: 1}}}]}}
