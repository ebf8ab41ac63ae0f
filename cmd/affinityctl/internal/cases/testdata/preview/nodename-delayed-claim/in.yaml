---
{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: shop}, spec: {nodeName: n1, volumes: [{name: v, persistentVolumeClaim: {claimName: data}}], containers: [{name: main, resources: {requests: {cpu: 1}}}]}}
