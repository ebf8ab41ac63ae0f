---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: warn}, annotations: {affinity.cozystack.io/allowed-classes: dc1}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc2}, spec: {nodeSelector: {zone: dc2}, tolerations: [{key: special, operator: Exists}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: dc1}}, spec: {},
  status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: dc2}}, spec: {},
  status: {allocatable: {cpu: "3", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {kubernetes.io/hostname: n3, zone: dc2}}, spec: {unschedulable: true},
  status: {allocatable: {cpu: "2", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-0, namespace: shop, uid: data-db-0, }, spec: {volumeName: pv-1}}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-1},
  spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [dc2]}]}]}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: db-0, namespace: shop, uid: db-0, labels: {app: db}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]}, spec: {nodeName: n3, containers: [{name: c, image: i, resources: {requests: {cpu: 2}}}], nodeSelector: {zone: dc1}, volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-0}}]}, status: {phase: Running}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop, uid: db, annotations: {affinity.cozystack.io/class: dc1}}, spec: {replicas: 1, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: i, resources: {requests: {cpu: 2}}}], nodeSelector: {zone: dc2}, volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-0}}]}}}, status: {replicas: 1}}
