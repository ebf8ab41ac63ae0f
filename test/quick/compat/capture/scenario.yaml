# These objects set every field of every CRD, every Namespace key and every part of an injection
# record, and use every form of delivery.
apiVersion: v1
kind: Namespace
metadata: {name: tenant-root}
---
apiVersion: v1
kind: Namespace
metadata:
  name: tenant-acme
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false"}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {zone: dc1}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: fast}
spec:
  description: Nodes with fast disks.
  enforcementAction: Warn
  nodeSelector: {zone: dc1}
  nodeSelectorTerms:
    - matchExpressions: [{key: disk, operator: In, values: [ssd, nvme]}]
      matchFields: [{key: metadata.name, operator: NotIn, values: [b]}]
  tolerations:
    - {key: disk, operator: Equal, value: ssd, effect: NoExecute, tolerationSeconds: 60}
  surge: {wholeNodeReservation: true}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: pool}
spec:
  nodeSelector: {pool: team}
  scalesFromZero: true
  nodeSelectorTerms:
    - matchExpressions: [{key: zone, operator: In, values: [dc1, dc2]}]
  tolerations:
    - {key: pool, operator: Equal, value: team, effect: NoSchedule}
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
  exclusive:
    taints: [{key: pool, value: team, effect: NoSchedule}]
    namespaces: [granted, preview-*]
  preferredNodeSelectorTerms:
    - weight: 50
      preference:
        matchExpressions: [{key: disk, operator: Exists}]
  topologySpread:
    - {topologyKey: zone, minDomains: 2}
    - {topologyKey: rack, maxSkew: 2, whenUnsatisfiable: ScheduleAnyway}
---
# These pools differ in two labels, so their exclusion has several disjoint terms.
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu-dc1}
spec:
  nodeSelector: {pool: gpu, zone: dc1}
  tolerations: [{key: pool, value: gpu, effect: NoSchedule}]
  exclusive:
    taints: [{key: pool, value: gpu, effect: NoSchedule}]
    namespaces: [granted]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: batch-dc2}
spec:
  nodeSelector: {pool: batch, zone: dc2}
  tolerations: [{key: pool, value: batch, effect: NoSchedule}]
  exclusive:
    taints: [{key: pool, value: batch, effect: NoSchedule}]
    namespaces: [granted]
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/allowed-classes: "dc1,pool", affinity.cozystack.io/default-class: dc1}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata:
  name: standard
  annotations: {affinity.cozystack.io/is-default-class: "true"}
spec:
  nodeSelector: {zone: dc1}
  tolerations: [{key: standard, operator: Exists, effect: NoSchedule}]
---
# This namespace gets the cluster's default, and the next one opts out of it.
apiVersion: v1
kind: Namespace
metadata:
  name: open
  labels: {affinity.cozystack.io/enforce: deny}
---
apiVersion: v1
kind: Namespace
metadata:
  name: opted-out
  labels: {affinity.cozystack.io/enforce: warn}
  annotations: {affinity.cozystack.io/default-class: ""}
---
apiVersion: v1
kind: Namespace
metadata:
  name: granted
  labels: {affinity.cozystack.io/enforce: deny}
---
# Only platformNamespaces.all governs this namespace, so its Pods wait for the server in an outage.
apiVersion: v1
kind: Namespace
metadata: {name: unlabelled}
---
apiVersion: v1
kind: Namespace
metadata: {name: team}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: team, namespace: team}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects: [{kind: User, name: team}]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata: {name: importers}
spec:
  usernames: ["system:serviceaccount:cdi:*"]
  namespaces: [tenant-acme]
  ownerKind: {group: batch, kind: Job}
  podSelector:
    matchLabels: {app: importer}
    matchExpressions: [{key: tier, operator: NotIn, values: [web]}]
  reason: Imports disks.
  expires: "2099-01-01T00:00:00Z"
# wait
apiVersion: apps.cozystack.io/v1alpha1
kind: Tenant
metadata: {name: acme, namespace: tenant-root}
spec:
  allowedAffinityClasses: [dc1, fast]
  defaultAffinityClass: dc1
# wait
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: web
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: App
    apps.cozystack.io/application.name: web
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  interval: 5m
  chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: charts}}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: defaulted
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: App
    apps.cozystack.io/application.name: defaulted
spec:
  interval: 5m
  chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: charts}}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: named-in-values
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: App
    apps.cozystack.io/application.name: named-in-values
spec:
  interval: 5m
  chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: charts}}}
  values: {affinityClass: fast, replicas: 2}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: by-values
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: App
    apps.cozystack.io/application.name: by-values
  annotations:
    affinity.cozystack.io/class: fast
    affinity.cozystack.io/values: "{app.nodeSelector: nodeSelector, app.affinity: affinity, app.tolerations: tolerations}"
spec:
  interval: 5m
  chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: charts}}}
  values: {app: {nodeSelector: {arch: amd64}}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: by-post-renderer
  namespace: tenant-acme
  labels:
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.kind: App
    apps.cozystack.io/application.name: by-post-renderer
  annotations:
    affinity.cozystack.io/class: fast
    affinity.cozystack.io/delivery: postRenderer
spec:
  interval: 5m
  chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: charts}}}
# wait
apiVersion: v1
kind: Pod
metadata:
  name: web-1
  namespace: tenant-acme
  labels:
    helm.toolkit.fluxcd.io/name: web
    helm.toolkit.fluxcd.io/namespace: tenant-acme
    tag.affinity.cozystack.io/web: ""
spec:
  nodeSelector: {zone: dc1}
  containers: [{name: app, image: app}]
# wait
apiVersion: v1
kind: Pod
metadata:
  name: web-2
  namespace: tenant-acme
  labels:
    helm.toolkit.fluxcd.io/name: web
    helm.toolkit.fluxcd.io/namespace: tenant-acme
    tag.affinity.cozystack.io/web: ""
  annotations:
    affinity.cozystack.io/binary: '{"require_with_tag":["web"]}'
spec:
  nodeSelector: {zone: dc1}
  containers: [{name: app, image: app}]
---
apiVersion: v1
kind: Pod
metadata: {name: defaulted, namespace: shop}
spec:
  containers: [{name: app, image: app}]
---
apiVersion: v1
kind: Pod
metadata: {name: pinned, namespace: shop}
spec:
  nodeName: a
  containers: [{name: app, image: app}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: injected
  namespace: shop
  annotations: {affinity.cozystack.io/class: pool}
spec:
  selector: {matchLabels: {app: injected}}
  template:
    metadata: {labels: {app: injected}}
    spec:
      nodeSelector: {arch: amd64}
      tolerations: [{key: own, operator: Exists, effect: NoSchedule}]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: retired, operator: DoesNotExist}]}]
      containers: [{name: app, image: app}]
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: spread
  namespace: shop
  annotations: {affinity.cozystack.io/class: pool}
spec:
  interval: 5m
  chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: charts}}}
---
apiVersion: v1
kind: Pod
metadata: {name: plain, namespace: open}
spec:
  containers: [{name: app, image: app}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: selective, namespace: open}
spec:
  selector: {matchLabels: {app: selective}}
  template:
    metadata: {labels: {app: selective}}
    spec:
      nodeSelector: {disk: ssd} # so that the default is only preferred
      tolerations: [{operator: Exists}] # so that injection excludes the reserved nodes
      containers: [{name: app, image: app}]
---
apiVersion: v1
kind: Pod
metadata:
  name: reserved
  namespace: granted
  annotations: {affinity.cozystack.io/class: pool}
spec:
  containers: [{name: app, image: app}]
---
apiVersion: v1
kind: Pod
metadata: {name: marked, namespace: unlabelled}
spec:
  containers: [{name: app, image: app}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: tolerant
  namespace: unlabelled
spec:
  selector: {matchLabels: {app: tolerant}}
  template:
    metadata: {labels: {app: tolerant}}
    spec:
      tolerations: [{operator: Exists}]
      containers: [{name: app, image: app}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: named
  namespace: unlabelled
  annotations: {affinity.cozystack.io/class: fast}
spec:
  selector: {matchLabels: {app: named}}
  template:
    metadata: {labels: {app: named}}
    spec:
      tolerations: [{key: pool, operator: Exists}]
      containers: [{name: app, image: app}]
