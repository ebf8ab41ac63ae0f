apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {a: db}}
  template:
    metadata: {labels: {a: db}}
    spec:
      tolerations: [{key: dedicated, value: cards, effect: NoSchedule}]
      containers: [{name: c, image: x}]
      volumes: [{name: d, persistentVolumeClaim: {claimName: data}}]
