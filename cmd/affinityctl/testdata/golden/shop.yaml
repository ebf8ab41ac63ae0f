coverage:
  kustomizations:
    evaluated: 0
    notEvaluated: 0
  releases:
    evaluated: 1
    notEvaluated: 0
  workloads:
    evaluated: 3
    notEvaluated: 0
results:
- class: ""
  code: 0
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    name: web
    namespace: shop
  path: ""
  reason: NoClass
  release: ""
  source:
    document: 1
    endLine: 10
    file: testdata/input/shop.yaml
    line: 1
  verdict: NotGoverned
  violations: []
- class: dc1
  code: 0
  object:
    apiVersion: apps/v1
    kind: Deployment
    name: web
    namespace: shop
  path: spec.template
  reason: ContractKept
  release: shop/web
  source:
    document: 2
    file: testdata/input/shop.yaml
    line: 15
  verdict: Allowed
  violations: []
- class: dc1
  code: 403
  fixes:
  - actor: user
    field: spec.jobTemplate.spec.template.spec.nodeSelector
    kind: RemoveConstraint
    object:
      group: batch
      kind: CronJob
      name: backup
      namespace: shop
    patch: '{"spec":{"jobTemplate":{"spec":{"template":{"spec":{"nodeSelector":{"topology.kubernetes.io/zone":"dc1"}}}}}}}'
    text: set the class's selector in spec.jobTemplate.spec.template.spec.nodeSelector,
      through its Helm chart
  message: 'CronJob shop/backup (Web web): its nodeSelector topology.kubernetes.io/zone=dc2
    conflicts with class "dc1" (topology.kubernetes.io/zone=dc1); set the class''s
    selector in spec.jobTemplate.spec.template.spec.nodeSelector, through its Helm
    chart'
  object:
    apiVersion: batch/v1
    kind: CronJob
    name: backup
    namespace: shop
  path: spec.jobTemplate.spec.template
  problem: its nodeSelector topology.kubernetes.io/zone=dc2 conflicts with class "dc1"
    (topology.kubernetes.io/zone=dc1)
  reason: ContractBroken
  release: shop/web
  source:
    document: 3
    file: testdata/input/shop.yaml
    line: 25
  verdict: Denied
  violations:
  - field: spec.jobTemplate.spec.template.spec.nodeSelector
    got: dc2
    key: topology.kubernetes.io/zone
    message: nodeSelector topology.kubernetes.io/zone=dc1 is required, found "dc2"
    want: dc1
- class: ""
  code: 0
  object:
    apiVersion: v1
    kind: Pod
    name: lone
    namespace: default
  path: ""
  reason: NoRelease
  release: ""
  source:
    document: 4
    endLine: 41
    file: testdata/input/shop.yaml
    line: 38
  verdict: NotGoverned
  violations: []
summary:
  allowed: 1
  denied: 1
  notGoverned: 2
  unknown: 0
  warned: 0
