# This Pod tolerates the taint of the GPU node, which its namespace may not use.
apiVersion: v1
kind: Pod
metadata:
  name: tolerant
  namespace: default
spec:
  tolerations:
    - {key: gpu, operator: Exists}
  containers:
    - {name: main, image: example.com/tolerant:1}
