# Four Deployments move to a pool of one node. All arrive, but two cannot roll out there again.
apiVersion: v1
kind: Node
metadata: {name: general1, labels: {example.com/pool: general, kubernetes.io/hostname: general1}}
---
apiVersion: v1
kind: Node
metadata: {name: general2, labels: {example.com/pool: general, kubernetes.io/hostname: general2}}
---
apiVersion: v1
kind: Node
metadata: {name: secure1, labels: {example.com/pool: secure, kubernetes.io/hostname: secure1}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: general}
spec: {nodeSelector: {example.com/pool: general}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: secure}
spec: {nodeSelector: {example.com/pool: secure}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: secrets
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: general}
---
# Its surge Pod needs a second node.
apiVersion: apps/v1
kind: Deployment
metadata: {name: injector, namespace: secrets}
spec:
  selector: {matchLabels: {app: injector}}
  template:
    metadata: {labels: {app: injector}}
    spec:
      containers: [{name: main, image: example.com/app:1}]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: injector}}}
---
# The node has the CPUs for only one of its Pods.
apiVersion: apps/v1
kind: Deployment
metadata: {name: large, namespace: secrets}
spec:
  selector: {matchLabels: {app: large}}
  template:
    metadata: {labels: {app: large}}
    spec:
      containers: [{name: main, image: example.com/app:1, resources: {requests: {cpu: "9"}}}]
---
# It deletes the old Pod first.
apiVersion: apps/v1
kind: Deployment
metadata: {name: recreated, namespace: secrets}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: recreated}}
  template:
    metadata: {labels: {app: recreated}}
    spec:
      containers: [{name: main, image: example.com/app:1}]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: recreated}}}
---
# Its anti-affinity ignores the Pods of other revisions.
apiVersion: apps/v1
kind: Deployment
metadata: {name: revised, namespace: secrets}
spec:
  selector: {matchLabels: {app: revised}}
  template:
    metadata: {labels: {app: revised}}
    spec:
      containers: [{name: main, image: example.com/app:1}]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: revised}}, matchLabelKeys: [pod-template-hash]}
