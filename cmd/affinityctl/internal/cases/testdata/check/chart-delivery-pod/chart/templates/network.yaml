apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: network
spec:
  template:
    spec:
      hostNetwork: true
      containers: [{name: main, image: example.com/app:1}]
