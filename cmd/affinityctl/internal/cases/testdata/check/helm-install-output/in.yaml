NAME: web
LAST DEPLOYED: today
MANIFEST:
---
apiVersion: v1
kind: Pod
metadata: {name: web}
