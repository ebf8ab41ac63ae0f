apiVersion: v2
name: web
description: Example that applies its class to all Pods, including those of hooks
version: 0.1.0
dependencies:
  - {name: cozy-lib, version: 0.18.0}
