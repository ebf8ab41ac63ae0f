---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: a}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: b}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: suits}, spec: {template: {metadata: {labels: {team: a}}}}}
---
{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: no-label}, spec: {template: {}}}
---
{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: tainted}, spec: {template: {metadata: {labels: {team: a}}, spec: {taints: [{key: k, effect: NoSchedule}]}}}}
---
{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: on-demand}, spec: {template: {metadata: {labels: {team: a}}, spec: {requirements: [{key: karpenter.sh/capacity-type, operator: In, values: [on-demand]}]}}}}
