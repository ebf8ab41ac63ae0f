# web has no constraint but its class, whose only node is in zone z0. The change moves node b into that zone, together with
# a Pod whose anti-affinity selects web.
{apiVersion: v1, kind: Node, metadata: {name: a, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: b, labels: {example.com/pool: b, topology.kubernetes.io/zone: z1}}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {example.com/pool: a}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
apiVersion: v1
kind: Pod
metadata: {name: neighbour, namespace: default}
spec:
  nodeName: b
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: topology.kubernetes.io/zone, namespaces: [shop], labelSelector: {matchLabels: {app: web}}}
  containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  annotations: {affinity.cozystack.io/class: a}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: example.com/app:1}]
