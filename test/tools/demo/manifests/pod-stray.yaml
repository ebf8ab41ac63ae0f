# A bare Pod with no application and no scheduling constraints.
apiVersion: v1
kind: Pod
metadata:
  name: stray
  namespace: tenant-acme
spec:
  containers:
    - name: main
      image: example.com/stray:1
