{apiVersion: v1, kind: Namespace, metadata: {name: gw, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false"}}}
