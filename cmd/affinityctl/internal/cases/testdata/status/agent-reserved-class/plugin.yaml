apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: device-plugin
  namespace: drivers
  uid: plugin
  annotations: {affinity.cozystack.io/class: gpu}
spec:
  selector: {matchLabels: {app: plugin}}
  template:
    metadata: {labels: {app: plugin}}
    spec:
      containers: [{name: c, image: example.com/plugin}]
      volumes: [{name: sock, hostPath: {path: /var/lib/kubelet/device-plugins}}]
