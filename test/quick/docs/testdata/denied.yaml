# An example of docs/troubleshooting.md: the Deployment misspells the class dc1.
apiVersion: v1
kind: Namespace
metadata:
  name: team
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc1}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1, topology.kubernetes.io/zone: dc1}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  namespace: team
  uid: api
  annotations: {affinity.cozystack.io/class: cd1}
spec:
  replicas: 2
  selector: {matchLabels: {app: api}}
  template:
    metadata:
      labels: {app: api}
    spec:
      containers: [{name: main, image: "app:1"}]
