---
{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: shop}, spec: {nodeSelector: {team: a, karpenter.sh/capacity-type: spot}, containers: [{name: main, resources: {requests: {cpu: 1}}}]}}
