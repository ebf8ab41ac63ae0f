apiVersion: v1
kind: Node
metadata: {name: a}
---
apiVersion: v1
kind: Nod
metadata: {name: b}
