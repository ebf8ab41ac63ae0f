apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata: {name: shop}
spec: {usernames: ["system:serviceaccount:kube-system:replicaset-controller"], ownerKind: {group: apps, kind: ReplicaSet}, reason: test}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {replicas: 1, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}]}}}
