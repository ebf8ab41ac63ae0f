apiVersion: argoproj.io/v1alpha1
kind: CronWorkflow
metadata: {name: prefers}
spec: {workflowSpec: {affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: []}}}}
---
apiVersion: argoproj.io/v1alpha1
kind: Workflow
metadata: {name: selects}
spec: {nodeSelector: {topology.kubernetes.io/zone: dc2}}
---
apiVersion: argoproj.io/v1alpha1
kind: WorkflowTemplate
metadata: {name: patches}
spec: {podSpecPatch: '{"nodeSelector": {"topology.kubernetes.io/zone": "dc2"}}'}
---
apiVersion: upgrade.cattle.io/v1
kind: Plan
metadata: {name: upgrades}
spec: {nodeSelector: {matchLabels: {topology.kubernetes.io/zone: dc2}}, upgrade: {image: example.com/upgrade}}
