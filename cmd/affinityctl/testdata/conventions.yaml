# One row for each of the list commands that have none in the other snapshots.
{apiVersion: v1, kind: Namespace, metadata: {name: tenant-acme, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: acme, namespace: tenant-root}, spec: {allowedAffinityClasses: [dc1]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: tenant-acme, annotations: {affinity.cozystack.io/binary: '{"cache": 100}'}}}
---
apiVersion: v1
kind: Event
metadata: {name: web, namespace: tenant-acme}
type: Warning
source: {component: affinity-webhook}
reason: FenceBroken
message: the Pod could run outside the allowed classes
involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: tenant-acme}
count: 1
firstTimestamp: "$NOW"
lastTimestamp: "$NOW"
