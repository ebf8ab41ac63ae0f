apiVersion: v1
kind: Pod
metadata: {name: unselected}
spec: {os: {name: windows}, containers: [{name: main}]}
---
apiVersion: v1
kind: Pod
metadata: {name: selected}
spec: {os: {name: windows}, nodeSelector: {kubernetes.io/os: windows}, containers: [{name: main}]}
