apiVersion: apps/v1
kind: Deployment
metadata:
  name: blog
  labels: {app.kubernetes.io/instance: blog}
spec:
  selector:
    matchLabels: {app: blog}
  template:
    metadata:
      labels: {app: blog}
    spec:
      containers:
        - {name: main, image: {{ quote .Values.image }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: blog-db
  labels: {app.kubernetes.io/instance: blog}
spec:
  serviceName: blog-db
  selector:
    matchLabels: {app: blog-db}
  template:
    metadata:
      labels: {app: blog-db}
    spec:
      containers:
        - {name: main, image: {{ quote .Values.image }}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: blog-backup
  labels: {app.kubernetes.io/instance: blog}
spec:
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - {name: main, image: {{ quote .Values.image }}}
