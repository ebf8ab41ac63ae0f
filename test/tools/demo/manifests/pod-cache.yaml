# The label gives this Pod the tag cache, which other Pods can require, prefer or avoid.
apiVersion: v1
kind: Pod
metadata:
  name: cache
  namespace: default
  labels:
    tag.affinity.cozystack.io/cache: ""
  annotations:
    affinity.cozystack.io/class: dc1
spec:
  nodeSelector:
    kubernetes.io/hostname: dc1-b
  containers:
    - name: cache
      image: example.com/cache:1
