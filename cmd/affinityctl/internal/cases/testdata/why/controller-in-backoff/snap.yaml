{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}, annotations: {affinity.cozystack.io/default-class: a}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: a}, spec: {nodeSelector: {pool: a}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1, pool: a}}, status: {allocatable: {cpu: "4", memory: 16Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: other, namespace: shop, uid: other}, spec: {nodeName: n1, nodeSelector: {pool: a}, containers: [{name: main, image: example.com/app:1}]}, status: {phase: Running}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop, uid: db}, spec: {replicas: 1, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {serviceAccountName: db, containers: [{name: main, image: example.com/app:1}]}}}, status: {replicas: 0}}
---
apiVersion: v1
kind: Event
metadata: {name: latest, namespace: shop}
involvedObject: {kind: StatefulSet, namespace: shop, name: db}
type: Warning
reason: FailedCreate
source: {component: statefulset-controller}
lastTimestamp: "2026-01-01T10:05:00Z"
message: 'pods "db-0" is forbidden: ValidatingAdmissionPolicy ''affinity-webhook-wait-for-server'' with binding ''affinity-webhook-wait-for-server'' denied request: the affinity webhook did not answer'
---
apiVersion: v1
kind: Event
metadata: {name: earlier, namespace: shop}
involvedObject: {kind: StatefulSet, namespace: shop, name: db}
type: Warning
reason: FailedCreate
source: {component: statefulset-controller}
lastTimestamp: "2026-01-01T10:00:00Z"
message: 'pods "db-0" is forbidden: exceeded quota'
