apiVersion: v2
name: affine
description: Example of a custom resource that has an affinity field but no nodeSelector
version: 0.1.0
dependencies:
  - {name: cozy-lib, version: 0.18.0}
