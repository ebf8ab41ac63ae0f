# These Pods prefer to run near web Pods and away from each other. The annotation
# uses the deprecated weighted syntax.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sessions
  namespace: shop
spec:
  replicas: 2
  selector:
    matchLabels:
      app: sessions
  template:
    metadata:
      labels:
        app: sessions
        tag.affinity.cozystack.io/sessions: ""
      annotations:
        affinity.cozystack.io/binary: '{"web": 100, "sessions": -50}'
    spec:
      containers:
        - name: sessions
          image: none
          resources:
            requests: {cpu: "1", memory: 2Gi}
