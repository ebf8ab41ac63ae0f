apiVersion: v2
name: cozylib
description: Renders each cozy-lib helper separately for tests, because a library chart cannot be rendered
version: 0.1.0
dependencies:
  - {name: cozy-lib, version: 0.18.0}
