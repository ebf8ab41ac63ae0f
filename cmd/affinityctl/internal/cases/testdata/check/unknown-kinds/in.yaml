apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  template:
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: example.org/v1
kind: Cache
metadata: {name: sized}
spec: {replicas: 3}
---
apiVersion: example.org/v1
kind: Queue
metadata: {name: pinned}
spec: {nodeSelector: {topology.kubernetes.io/zone: dc2}}
---
apiVersion: example.org/v1
kind: Topic
metadata: {name: plain}
spec: {partitions: 3}
---
apiVersion: cozystack.io/v1alpha1
kind: WorkloadMonitor
metadata: {name: monitor}
spec: {replicas: 3}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClas
metadata: {name: typo}
spec: {}
