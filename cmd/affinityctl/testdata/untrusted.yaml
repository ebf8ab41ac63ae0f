{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}, annotations: {affinity.cozystack.io/allowed-classes: dc1}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1}}, status: {allocatable: {cpu: "4", pods: "9"}, addresses: [{type: Hostname, address: n1}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: dc1}}, spec: {taints: [{key: k, value: v, effect: NoSchedule}]}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: web, annotations: {affinity.cozystack.io/class: dc1, meta.helm.sh/release-name: web}}
spec:
  template:
    spec:
      schedulerName: other
      priorityClassName: high
      nodeSelector: {zone: dc1}
      containers: [{name: web, image: web}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: web-0
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]
spec:
  nodeName: n1
  schedulerName: other
  nodeSelector: {disk: ssd}
  tolerations: [{key: k, value: v}]
  containers: [{name: web, image: web}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
---
{apiVersion: v1, kind: Event, metadata: {name: a, namespace: shop}, type: Warning, source: {component: affinity-webhook}, reason: Denied, message: denied}
