apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: example.com/web, resources: {requests: {cpu: 2, memory: 4Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec:
      containers: [{name: main, image: example.com/cart, resources: {requests: {cpu: 3, memory: 16Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: crawler, namespace: ml, annotations: {affinity.cozystack.io/class: spot}}
spec:
  replicas: 3
  selector: {matchLabels: {app: crawler}}
  template:
    metadata: {labels: {app: crawler}}
    spec:
      containers: [{name: main, image: example.com/crawler, resources: {requests: {cpu: 4, memory: 8Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: train, namespace: ml, annotations: {affinity.cozystack.io/class: gpu}}
spec:
  replicas: 1
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec:
      containers: [{name: main, image: example.com/train, resources: {requests: {cpu: 6, memory: 24Gi}, limits: {nvidia.com/gpu: 2}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reports, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: reports}}
  template:
    metadata: {labels: {app: reports}}
    spec:
      nodeSelector: {pool: gpu}
      tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: reports}}}
      containers: [{name: main, image: example.com/reports, resources: {requests: {cpu: 2, memory: 8Gi}}}]
