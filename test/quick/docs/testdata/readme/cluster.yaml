# The cluster after the first example of the README: the Deployment train runs on the tainted node of the class gpu.
apiVersion: v1
kind: Namespace
metadata:
  name: ml
  labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: gpu
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: |
      {"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityClass", "metadata": {"name": "gpu"},
       "spec": {"nodeSelector": {"node.kubernetes.io/gpu": "true"},
                "exclusive": {"taints": [{"key": "gpu", "effect": "NoSchedule"}], "namespaces": ["ml"]}}}
spec:
  nodeSelector: {node.kubernetes.io/gpu: "true"}
  exclusive:
    taints: [{key: gpu, effect: NoSchedule}]
    namespaces: [ml]
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2, node.kubernetes.io/gpu: "true"}}
spec:
  taints: [{key: gpu, effect: NoSchedule}]
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: train
  namespace: ml
  uid: train
  annotations: {affinity.cozystack.io/class: gpu}
spec:
  replicas: 1
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec: {containers: [{name: main, image: nginx}]}
status: {replicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: train-7c
  namespace: ml
  uid: train-7c
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: train, uid: train, controller: true}]
spec:
  replicas: 1
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec: {containers: [{name: main, image: nginx}]}
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-7c-1
  namespace: ml
  uid: train-7c-1
  labels: {app: train}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: train-7c, uid: train-7c, controller: true}]
  annotations:
    affinity.cozystack.io/injected: |
      {"classes": ["gpu"], "nodeSelector": {"node.kubernetes.io/gpu": "true"},
       "tolerations": [{"key": "gpu", "operator": "Exists", "effect": "NoSchedule"}]}
spec:
  nodeName: n2
  containers: [{name: main, image: nginx}]
  nodeSelector: {node.kubernetes.io/gpu: "true"}
  tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
