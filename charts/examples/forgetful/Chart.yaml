apiVersion: v2
name: forgetful
description: Example of a mistake, in which the hooks apply the class but the Deployment does not
version: 0.1.0
dependencies:
  - {name: cozy-lib, version: 0.18.0}
