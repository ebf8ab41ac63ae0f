apiVersion: v1
kind: Namespace
metadata:
  name: a
  labels: {affinity.cozystack.io/enforce: Deny}
---
apiVersion: v1
kind: Namespace
metadata:
  name: b
  labels: {affinity.cozystack.io/inject: "yes"}
---
apiVersion: v1
kind: Namespace
metadata:
  name: c
  labels: {affinity.cozystack.io/enforce: deny}
  annotations: {affinity.cozystack.io/default-class: dc2, affinity.cozystack.io/allowed-classes: dc1}
---
apiVersion: v1
kind: Namespace
metadata:
  name: d
  labels: {affinity.cozystack.io/enforce: deny}
  annotations: {affinity.cozystack.io/allowed-classes: dc1 dc2}
---
apiVersion: v1
kind: Namespace
metadata:
  name: e
  labels: {affinity.cozystack.io/enforce: deny all}
---
apiVersion: v1
kind: Namespace
metadata:
  name: f_
---
apiVersion: v1
kind: Namespace
metadata:
  name: valid
  labels: {affinity.cozystack.io/enforce: warn}
