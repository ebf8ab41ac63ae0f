# This case guards the test itself. The change moves nothing, but once a1 has lost its taint, a restart of web
# takes the room of the CronJob there. No command predicts that, so the CronJob must be tried first.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {example.com/pool: a, example.com/rack: r1, kubernetes.io/hostname: a1}}
spec: {taints: [{key: example.com/new, effect: NoSchedule}]}
status: {allocatable: {cpu: "4"}}
---
apiVersion: v1
kind: Node
metadata: {name: a2, labels: {example.com/pool: a, example.com/rack: r1, kubernetes.io/hostname: a2}}
status: {allocatable: {cpu: "4"}}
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
metadata: {name: report, namespace: shop}
spec:
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          nodeSelector: {kubernetes.io/hostname: a1}
          containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "2"}}}]
