# The only workload keeps running. The change harms only Pods that do not exist yet: the class idle loses its
# toleration, the class reserved names a taint that its node lacks, and a namespace gets a default without nodes.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a}}
---
apiVersion: v1
kind: Node
metadata: {name: idle1, labels: {example.com/pool: idle}}
spec: {taints: [{key: example.com/idle, effect: NoSchedule}]}
---
apiVersion: v1
kind: Node
metadata: {name: reserved1, labels: {example.com/pool: reserved}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: idle}
spec: {nodeSelector: {example.com/pool: idle}, tolerations: [{key: example.com/idle, operator: Exists}]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: reserved}
spec: {nodeSelector: {example.com/pool: reserved}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: empty}
spec: {nodeSelector: {example.com/pool: empty}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: v1
kind: Namespace
metadata:
  name: builds
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: a}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: example.com/app:1}]
