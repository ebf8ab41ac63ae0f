apiVersion: v2
name: db
description: Example without a Pod template, in which an operator creates the database Pods
version: 0.1.0
dependencies:
  - {name: cozy-lib, version: 0.18.0}
