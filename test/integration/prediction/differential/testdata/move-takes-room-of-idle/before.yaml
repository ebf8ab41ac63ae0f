# The class has room for web or for the CronJob. The CronJob fails only if it starts after web has moved.
apiVersion: v1
kind: Node
metadata: {name: general, labels: {example.com/pool: general}}
---
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a}}
status: {allocatable: {cpu: "4"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: general}
spec: {nodeSelector: {example.com/pool: general}}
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
  annotations: {affinity.cozystack.io/default-class: general}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "3"}}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report, namespace: shop, annotations: {affinity.cozystack.io/class: a}}
spec:
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "2"}}}]
