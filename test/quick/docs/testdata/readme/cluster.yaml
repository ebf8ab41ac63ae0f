# The cluster after the first example of the README: the Deployment web runs on the tainted node of the class arm64.
apiVersion: v1
kind: Namespace
metadata:
  name: default
  labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: arm64
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: |
      {"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "arm64"},
       "spec": {"nodeSelector": {"kubernetes.io/arch": "arm64"},
                "tolerations": [{"key": "arch", "value": "arm64", "effect": "NoSchedule"}]}}
spec:
  nodeSelector: {kubernetes.io/arch: arm64}
  tolerations: [{key: arch, value: arm64, effect: NoSchedule}]
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1, kubernetes.io/arch: amd64}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2, kubernetes.io/arch: arm64}}
spec:
  taints: [{key: arch, value: arm64, effect: NoSchedule}]
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: default
  uid: web
  annotations: {affinity.cozystack.io/class: arm64}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: nginx}]}
status: {replicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-7c
  namespace: default
  uid: web-7c
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: nginx}]}
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-7c-1
  namespace: default
  uid: web-7c-1
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c, uid: web-7c, controller: true}]
  annotations:
    affinity.cozystack.io/injected: |
      {"classes": ["arm64"], "nodeSelector": {"kubernetes.io/arch": "arm64"},
       "tolerations": [{"key": "arch", "value": "arm64", "effect": "NoSchedule"}]}
spec:
  nodeName: n2
  containers: [{name: main, image: nginx}]
  nodeSelector: {kubernetes.io/arch: arm64}
  tolerations: [{key: arch, value: arm64, effect: NoSchedule}]
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
