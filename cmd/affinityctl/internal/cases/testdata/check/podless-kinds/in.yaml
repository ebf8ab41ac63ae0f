apiVersion: mutations.gatekeeper.sh/v1
kind: Assign
metadata: {name: zone}
spec: {parameters: {assign: {value: {nodeSelector: {zone: a}}}}}
---
apiVersion: capsule.clastix.io/v1beta2
kind: Tenant
metadata: {name: oil}
spec: {nodeSelector: {pool: oil}}
---
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: spot}
spec: {limits: {cpu: 100}}
---
apiVersion: example.org/v1
kind: Firewall
metadata: {name: edge}
spec: {nodeSelector: {matchLabels: {edge: "yes"}}}
---
apiVersion: capsule.clastix.io/v1beta2
kind: TenantResource
metadata: {name: replicates}
spec: {resources: [{rawItems: [{kind: Pod, spec: {containers: []}}]}]}
