# A controller of an unknown kind has no Pods, because the server denies them. Only an Event shows that.
# The Event is dated in the future, so that it stays recent.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {pool: gpu}
---
apiVersion: v1
kind: Event
metadata: {name: recent, namespace: shop}
involvedObject: {apiVersion: example.org/v1, kind: NodeAgent, namespace: shop, name: agent}
source: {component: affinity-webhook}
type: Warning
reason: ContractBroken
message: 'Pod shop/agent-*: it lacks nodeSelector pool=gpu of class "gpu"'
lastTimestamp: "2100-01-01T00:00:00Z"
---
apiVersion: v1
kind: Event
metadata: {name: old, namespace: shop}
involvedObject: {apiVersion: example.org/v1, kind: NodeAgent, namespace: shop, name: fixed}
source: {component: affinity-webhook}
type: Warning
reason: ContractBroken
message: 'Pod shop/fixed-*: it lacks nodeSelector pool=gpu of class "gpu"'
lastTimestamp: "2020-01-01T00:00:00Z"
