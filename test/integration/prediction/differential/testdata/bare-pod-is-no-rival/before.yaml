# The class has room for the CronJob or for the neighbour, but nothing takes the neighbour off its tainted node.
apiVersion: v1
kind: Node
metadata: {name: general, labels: {example.com/pool: general}}
status: {allocatable: {cpu: "2"}}
---
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a}}
status: {allocatable: {cpu: "4"}}
---
apiVersion: v1
kind: Node
metadata: {name: old, labels: {example.com/pool: old}}
spec: {taints: [{key: example.com/retired, effect: NoSchedule}]}
status: {allocatable: {cpu: "4"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: a}
spec: {nodeSelector: {example.com/pool: a}}
---
apiVersion: v1
kind: Namespace
metadata: {name: other}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop, annotations: {affinity.cozystack.io/default-class: a}}
---
apiVersion: v1
kind: Pod
metadata: {name: neighbour, namespace: other}
spec:
  nodeName: old
  containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "3"}}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report, namespace: shop}
spec:
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "2"}}}]
