apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: eu}
spec:
  nodeSelector: {region: eu}
  topologySpread: [{topologyKey: topology.kubernetes.io/zone}]
  preferredNodeSelectorTerms:
    - {weight: 100, preference: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [z1]}]}}
  tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelectorTerms: [{matchExpressions: [{key: gpu, operator: Exists}]}]
  tolerations: [{key: gpu, operator: Exists, effect: NoSchedule}]
  exclusive: {taints: [{key: gpu, effect: NoSchedule}]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: eu-by-term}
spec:
  nodeSelectorTerms: [{matchExpressions: [{key: region, operator: In, values: [eu]}]}]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: us}
spec:
  nodeSelector: {region: us}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata: {name: exempt}
spec:
  reason: runs anywhere
  usernames: ["system:serviceaccount:kube-system:replicaset-controller"]
  namespaces: [waiting]
  podSelector: {matchLabels: {app: exempt}}
