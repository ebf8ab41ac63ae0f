# Additions to dump.yaml: a node with free capacity, and Pods that have tags.
apiVersion: v1
kind: Node
metadata: {name: node-e, labels: {topology.kubernetes.io/zone: dc1, kubernetes.io/hostname: node-e}}
status:
  allocatable: {cpu: "4", memory: 8Gi, pods: "10"}
---
apiVersion: v1
kind: Pod
metadata: {name: cache-0, namespace: shop, labels: {tag.affinity.cozystack.io/cache: ""}}
spec: {nodeName: node-b, containers: [{name: cache, image: cache}]}
---
apiVersion: v1
kind: Pod
metadata: {name: cache-1, namespace: shop, labels: {tag.affinity.cozystack.io/cache: ""}}
spec: {nodeName: node-d, containers: [{name: cache, image: cache}]}
---
apiVersion: v1
kind: Pod
metadata: {name: batch-0, namespace: shop, labels: {tag.affinity.cozystack.io/noisy: ""}}
spec: {nodeName: node-e, containers: [{name: batch, image: batch}]}
---
apiVersion: v1
kind: Pod
metadata: {name: cache-0, namespace: bank, labels: {tag.affinity.cozystack.io/cache: ""}}
spec: {nodeName: node-a, containers: [{name: cache, image: cache}]}
