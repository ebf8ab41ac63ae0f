suite: the Pods with nodeName that fail closed
templates:
  - webhook/validating.yaml
tests:
  - it: leaves them to the timed policy
    documentSelector: &configuration {path: metadata.name, value: RELEASE-NAME-affinity-webhook-reserved-nodes}
    asserts:
      - notMatchRegex: &nodeName
          path: webhooks[?(@.name=="reserved-nodes-closed.affinity.cozystack.io")].matchConditions[0].expression
          pattern: nodeName

  - it: keeps them if taints are listed
    documentSelector: *configuration
    set: {reservedNodes.taints: [{key: gpu, effect: NoSchedule}]}
    asserts:
      - matchRegex: *nodeName

  - it: keeps them without waitForServer
    documentSelector: *configuration
    set: {waitForServer: false}
    asserts:
      - matchRegex: *nodeName

  - it: keeps them if some namespaces are not governed
    documentSelector: *configuration
    set: {platformNamespaces: {all: false, inject: false}}
    asserts:
      - matchRegex: *nodeName

  - it: keeps them if some Pods skip the mutating webhook
    documentSelector: *configuration
    set: {server.podLabels: false}
    asserts:
      - matchRegex: *nodeName
