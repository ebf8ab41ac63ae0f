---
{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: shop, uid: elsewhere}, spec: {containers: [{name: main}]}}
