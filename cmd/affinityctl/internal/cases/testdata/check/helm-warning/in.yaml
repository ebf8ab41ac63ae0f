WARNING: Kubernetes configuration file is group-readable.
---
apiVersion: v1
kind: Pod
metadata: {name: web}
