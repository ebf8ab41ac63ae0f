# The new class selects pool=higmem, and the node has pool=highmem.
apiVersion: v1
kind: Node
metadata: {name: gen-1, labels: {kubernetes.io/hostname: gen-1, pool: general}}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Node
metadata: {name: mem-1, labels: {kubernetes.io/hostname: mem-1, pool: highmem}}
status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: general}
spec: {nodeSelector: {pool: general}}
---
apiVersion: v1
kind: Namespace
metadata: {name: kube-system}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: dns, namespace: kube-system, uid: statefulset-dns}
spec:
  replicas: 1
  selector: {matchLabels: {app: dns}}
  template:
    metadata: {labels: {app: dns}}
    spec: {containers: [{name: main, image: app, resources: {requests: {cpu: 100m}}}]}
status: {replicas: 1, readyReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: dns-0
  namespace: kube-system
  uid: pod-dns-0
  labels: {app: dns}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: dns, uid: statefulset-dns, controller: true}]
spec: {nodeName: gen-1, containers: [{name: main, image: app, resources: {requests: {cpu: 100m}}}]}
status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}
