apiVersion: v2
name: spread
description: A Deployment that takes its spread from cozy-lib
version: 0.1.0
dependencies:
  - {name: cozy-lib, version: 0.18.0}
