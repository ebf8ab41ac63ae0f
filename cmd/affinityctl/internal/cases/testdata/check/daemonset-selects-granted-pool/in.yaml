apiVersion: apps/v1
kind: DaemonSet
metadata: {name: lacks-toleration, namespace: ml}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      containers: [{name: main, image: agent}]
      nodeSelector: {pool: gpu}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: tolerates, namespace: ml}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      containers: [{name: main, image: agent}]
      nodeSelector: {pool: gpu}
      tolerations: [{key: gpu, operator: Exists}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: selects-nothing, namespace: ml}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      containers: [{name: main, image: agent}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: not-granted, namespace: shop}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      containers: [{name: main, image: agent}]
      nodeSelector: {pool: gpu}
