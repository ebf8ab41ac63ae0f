apiVersion: apps/v1
kind: Deployment
metadata:
  name: namespace
  namespace: ${NAMESPACE}
spec:
  template:
    spec:
      containers: [{name: main, image: example.com/app:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: affinity
  namespace: shop
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  template:
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1, '${ZONE}']}]
      containers: [{name: main, image: example.com/app:1}]
