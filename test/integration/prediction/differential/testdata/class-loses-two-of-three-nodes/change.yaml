apiVersion: v1
kind: Node
metadata: {name: a2}
spec: {taints: [{key: example.com/maintenance, effect: NoSchedule}]}
---
apiVersion: v1
kind: Node
metadata: {name: a3}
spec: {taints: [{key: example.com/maintenance, effect: NoSchedule}]}
