apiVersion: v2
name: ingress
description: A DaemonSet with its own toleration, in a chart whose schema rejects _scheduling
version: 0.1.0
