apiVersion: v2
name: named-in-status
description: A chart that ignores its class, and whose name differs from its directory
version: 0.1.0
