# web needs db in zone z1, which db prefers. The pool has more nodes than the simulation compares for an ordinary Pod,
# and the first ones are all in zone z0. Losing one of those changes nothing.
{apiVersion: v1, kind: Node, metadata: {name: a00, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a01, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a02, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a03, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a04, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a05, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a06, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a07, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a08, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a09, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a10, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a11, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a12, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a13, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a14, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a15, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a16, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a17, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a18, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a19, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a20, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a21, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a22, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a23, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a24, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a25, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a26, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a27, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a28, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a29, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a30, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a31, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a32, labels: {example.com/pool: a, topology.kubernetes.io/zone: z0}}}
---
{apiVersion: v1, kind: Node, metadata: {name: b00, labels: {example.com/pool: a, topology.kubernetes.io/zone: z1}}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: db}}
  strategy: {type: Recreate}
  template:
    metadata: {labels: {app: db}}
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, preference: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [z1]}]}}
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "1"}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: z1}
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}
      containers: [{name: main, image: example.com/app:1}]
