apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec:
  nodeSelector:
    zone: ${ZONE}
  containers:
    - name: main
      image: app
      env:
        - name: DB_PASSWORD
          value: ${DB_PASSWORD}
