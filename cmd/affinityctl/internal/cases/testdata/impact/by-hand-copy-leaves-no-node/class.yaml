{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: web},
 spec: {nodeSelector: null, nodeSelectorTerms: [{matchExpressions: [{key: tier, operator: In, values: [new]}]}], tolerations: [{key: dedicated, value: web, effect: NoSchedule}]}}
