---
apiVersion: apps.kruise.io/v1alpha1
kind: DaemonSet
metadata: {name: agent, namespace: shop}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps.kruise.io/v1alpha1
kind: BroadcastJob
metadata: {name: cleanup, namespace: shop}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps.kruise.io/v1alpha1
kind: DaemonSet
metadata: {name: constrained, namespace: shop}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      tolerations: [{key: dedicated, value: dc1, effect: NoSchedule}]
