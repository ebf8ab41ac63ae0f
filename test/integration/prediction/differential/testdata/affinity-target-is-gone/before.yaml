# From seed 167934. The StatefulSet requires a Pod that has been deleted, so it cannot restart, whatever the policy.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a, kubernetes.io/hostname: a1}}
status: {allocatable: {cpu: "4"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a, annotations: {affinity.cozystack.io/is-default-class: "true"}}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Pod
metadata: {name: cache, namespace: shop, labels: {app: cache}}
spec: {containers: [{name: main, image: example.com/app:1}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: cache}}}]
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "1"}}}]
