# A kubeadm cluster whose only Pod is a static one. Its kubelet starts it without the scheduler.
---
apiVersion: v1
kind: Node
metadata: {name: head, uid: uid-head, labels: {kubernetes.io/hostname: head, kubernetes.io/os: linux}}
spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
status:
  allocatable: {cpu: "4", memory: 8Gi, pods: "110"}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: v1
kind: Node
metadata: {name: hand, uid: uid-hand, labels: {kubernetes.io/hostname: hand, kubernetes.io/os: linux}}
spec: {taints: []}
status:
  allocatable: {cpu: "4", memory: 8Gi, pods: "110"}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: v1
kind: Namespace
metadata: {name: kube-system}
---
apiVersion: v1
kind: Pod
metadata:
  name: store-head
  namespace: kube-system
  uid: uid-store
  annotations: {kubernetes.io/config.mirror: abc, kubernetes.io/config.source: file}
  ownerReferences: [{apiVersion: v1, kind: Node, name: head, uid: uid-head, controller: true}]
spec:
  nodeName: head
  hostNetwork: true
  tolerations: [{operator: Exists, effect: NoExecute}]
  containers: [{name: store, image: store}]
status: {phase: Running}
---
# A snapshot without any class counts as incomplete.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: linux}
spec: {nodeSelector: {kubernetes.io/os: linux}}
