apiVersion: v1
kind: Pod
metadata:
  name: api
  namespace: shop
  annotations:
    affinity.cozystack.io/binary: '{"require_with_tag": ["cache"]}'
spec:
  containers: [{name: api, image: api, resources: {requests: {cpu: "4"}}}]
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: first}
value: 1
---
apiVersion: v1
kind: Pod
metadata: {name: other, namespace: shop}
spec:
  priorityClassName: first
  nodeName: node-b
  containers: [{name: other, image: other, resources: {requests: {cpu: "1"}}}]
