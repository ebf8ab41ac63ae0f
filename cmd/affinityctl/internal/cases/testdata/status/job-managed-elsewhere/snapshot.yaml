apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: general}
spec:
  nodeSelector: {pool: general}
---
apiVersion: v1
kind: Node
metadata:
  labels: {pool: general}
  name: n1
status:
  allocatable: {cpu: '4', memory: 16Gi, pods: '58'}
  conditions:
  - {status: 'True', type: Ready}
---
apiVersion: v1
kind: Namespace
metadata:
  annotations: {affinity.cozystack.io/default-class: general}
  labels: {affinity.cozystack.io/enforce: deny}
  name: shop
---
# MultiKueue runs this Job in another cluster, so it lacks no Pod here.
apiVersion: batch/v1
kind: Job
metadata: {name: train, namespace: shop, uid: job-train}
spec:
  managedBy: kueue.x-k8s.io/multikueue
  template:
    spec:
      containers:
      - {name: main, image: example.com/app:1}
