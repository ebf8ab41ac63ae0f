apiVersion: v1
kind: Node
metadata: {name: l1, labels: {kubernetes.io/os: linux}}
status: {allocatable: {pods: "9"}}
---
apiVersion: v1
kind: Node
metadata: {name: w1, labels: {kubernetes.io/os: windows}}
status: {allocatable: {pods: "9"}}
