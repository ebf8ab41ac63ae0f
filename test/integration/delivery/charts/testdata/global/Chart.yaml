apiVersion: v2
name: global
version: 0.1.0
dependencies:
  - {name: part, version: 0.1.0}
