---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1}}, spec: {taints: [{key: k, effect: NoExecute}]}, status: {allocatable: {cpu: 4, pods: 110}}}
