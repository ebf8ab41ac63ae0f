apiVersion: apps/v1
kind: DaemonSet
metadata: {name: near}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: probe, namespace: other}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: annotated, namespace: other, annotations: {affinity.cozystack.io/class: dc1}}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
