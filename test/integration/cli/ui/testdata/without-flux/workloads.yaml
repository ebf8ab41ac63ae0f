# The metadata of web and db stands in for Helm and Argo CD, which do not run.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
  labels: {app.kubernetes.io/managed-by: Helm, app.kubernetes.io/instance: storefront}
spec:
  replicas: 7
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: example.com/web, resources: {requests: {cpu: 500m}}}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1, argocd.argoproj.io/tracking-id: "orders:apps/StatefulSet:shop/db"}
spec:
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: main, image: example.com/db, resources: {requests: {cpu: 500m}}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: train
  namespace: shop
  annotations: {affinity.cozystack.io/class: gpu}
spec:
  replicas: 1
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec: {containers: [{name: main, image: example.com/train, resources: {limits: {nvidia.com/gpu: 1}}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: builder
  namespace: shop
  annotations: {affinity.cozystack.io/class: arm}
spec:
  replicas: 1
  selector: {matchLabels: {app: builder}}
  template:
    metadata: {labels: {app: builder}}
    spec: {containers: [{name: main, image: example.com/builder, resources: {requests: {cpu: 500m}}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: legacy
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  replicas: 2
  selector: {matchLabels: {app: legacy}}
  template:
    metadata: {labels: {app: legacy}}
    spec: {nodeSelector: {topology.kubernetes.io/zone: dc2}, containers: [{name: main, image: example.com/legacy, resources: {requests: {cpu: 500m}}}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup, namespace: shop, annotations: {affinity.cozystack.io/class: dc1}}
spec:
  schedule: "0 3 * * *"
  suspend: true
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: example.com/backup}]}}}}
