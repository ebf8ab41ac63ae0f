apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: app}]
      # The API server merges matchLabelKeys into the selector after mutation.
      topologySpreadConstraints:
        - {topologyKey: region, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: web}}, matchLabelKeys: [pod-template-hash]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store}
spec:
  replicas: 2
  selector: {matchLabels: {app: store}}
  template:
    metadata: {labels: {app: store}}
    spec:
      containers: [{name: main, image: app}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db, annotations: {affinity.cozystack.io/class: gpu}}
spec: {instances: 2}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: driver, annotations: {affinity.cozystack.io/class: gpu}}
spec:
  selector: {matchLabels: {app: driver}}
  template:
    metadata: {labels: {app: driver}}
    spec:
      containers: [{name: main, image: app}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: logs, annotations: {affinity.cozystack.io/class: eu}}
spec:
  selector: {matchLabels: {app: logs}}
  template:
    metadata: {labels: {app: logs}}
    spec:
      containers: [{name: main, image: app}]
---
# The API server drops this toleration from a Pod that gets the class's wider one.
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: gpu}
handler: gpu
scheduling:
  tolerations: [{key: gpu, value: x, effect: NoSchedule}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: train, annotations: {affinity.cozystack.io/class: gpu}}
spec:
  selector: {matchLabels: {app: train}}
  template:
    metadata: {labels: {app: train}}
    spec:
      runtimeClassName: gpu
      containers: [{name: main, image: app}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: yearly}
spec:
  schedule: "0 0 29 2 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: main, image: app}]
