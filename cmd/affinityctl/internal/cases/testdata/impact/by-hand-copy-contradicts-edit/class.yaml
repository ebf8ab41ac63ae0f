{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: web},
 spec: {nodeSelector: {pool: new}, tolerations: [{key: dedicated, value: web, effect: NoSchedule}]}}
