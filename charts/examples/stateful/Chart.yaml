apiVersion: v2
name: stateful
description: Example that merges its own placement settings with its class
version: 0.1.0
dependencies:
  - {name: cozy-lib, version: 0.18.0}
