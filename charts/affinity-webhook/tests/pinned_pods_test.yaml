suite: the Pods with nodeName that fail closed
templates:
  - webhook/validating.yaml
tests:
  - it: leaves the unmarked ones to the policy of waitForServer
    asserts:
      # The first mention selects the Pods that could reach reserved nodes, and the second makes all of them fail closed.
      - notMatchRegex: &nodeName
          path: webhooks[?(@.name=="reserved-nodes-closed-all.affinity.cozystack.io")].matchConditions[0].expression
          pattern: (?s)nodeName.*nodeName

  - it: keeps them if taints are listed
    set: {reservedNodes.taints: [{key: gpu, effect: NoSchedule}]}
    asserts:
      - matchRegex: *nodeName

  - it: keeps them without waitForServer
    set: {waitForServer: false}
    asserts:
      - matchRegex: *nodeName

  - it: keeps them if some namespaces are not governed
    set: {platformNamespaces: {all: false, inject: false}}
    asserts:
      - matchRegex: *nodeName

  - it: leaves them to that policy without Pod labels too
    set: {server.podLabels: false}
    asserts:
      - notMatchRegex: *nodeName
