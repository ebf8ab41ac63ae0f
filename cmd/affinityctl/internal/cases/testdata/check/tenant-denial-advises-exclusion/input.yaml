---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}, annotations: {affinity.cozystack.io/allowed-classes: eu}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: eu}, spec: {nodeSelector: {region: eu}}}
---
{apiVersion: v1, kind: Node, metadata: {name: us-1, labels: {region: us}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: helper, namespace: shop}, spec: {nodeName: us-1, tolerations: [{operator: Exists}], containers: [{name: c, image: app}]}}
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent, namespace: shop}, spec: {selector: {matchLabels: {app: agent}},
  template: {metadata: {labels: {app: agent}}, spec: {hostNetwork: true, containers: [{name: c, image: app}]}}}}
