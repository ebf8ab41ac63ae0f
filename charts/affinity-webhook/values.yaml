# Every value is described in values.schema.json too, which helm checks.

image:
  repository: cozystack/affinity-webhook
  # Empty: the chart's appVersion.
  tag: ""
  # With a digest the tag is only for people to read.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

# While no replica answers, no Pod is created in a governed namespace: keep two.
replicas: 2
podDisruptionBudget:
  minAvailable: 1
priorityClassName: system-cluster-critical
resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    # The server keeps below nine tenths of it as far as it can; docs/operations.md, Sizes.
    memory: 512Mi
nodeSelector: {}
tolerations: []
affinity: {}
podAnnotations: {}
podLabels: {}

server:
  # debug, info, error, or a number: the higher, the more.
  logLevel: info
  # Labels Pods with their application. Off where another webhook already sets
  # apps.cozystack.io/application.{group,kind,name}.
  lineageLabels: true
  # What Tenants are read from: tenants, or helmreleases where the platform's own kind
  # lacks the two fields and its releases of Tenants have them among their values.
  tenantSource: tenants
  # Reads of owners that are not remembered share this budget.
  kubeAPI:
    qps: 200
    burst: 400
  extraArgs: []

# How classes reach the charts that do not read _scheduling, by the name of the chart; the
# annotations of a release win. docs/charts.md has the places of well-known charts.
deliveries: []
#  - chart: traefik
#    delivery: values
#    values: {nodeSelector: nodeSelector, affinity: affinity, tolerations: tolerations}

# Where a class is looked for that a release names in what it takes values from, of
# ConfigMap and Secret. Each is read live, never kept; the server may then get them all.
valuesFrom: [ConfigMap]

# Dry runs of Pods and workloads in governed namespaces are answered with where the
# Pods could land, and those of changes of policy with whose verdict would change. Off: the
# server keeps only Pods with tags in memory, and may not ask what users may do.
previews:
  enabled: true
  # ConfigMap of the server's namespace whose key config.yaml is the
  # KubeSchedulerConfiguration of the cluster; empty: kube-scheduler has none. A change of it
  # counts once the server is started anew.
  schedulerConfigMap: ""

# How each Pod of a governed namespace came to its node, for affinityctl placements. Kept in
# ConfigMaps beside the server, since they name nodes: whoever may read ConfigMaps there sees
# them. Needs previews.
placementRecords:
  enabled: false
  # Go's notation of a duration; of more than 100,000 records the latest are kept.
  keep: 24h

# Writes the reviews of Pods that each replica answers to files, for affinityctl replay: what
# another policy would have said. They have names, labels and placement of Pods and of their
# owners, and no more of them.
reviewRecords:
  enabled: false
  # What holds /reviews, where each Pod of the server has a folder of its name: up to 128 MB for
  # the newest reviews, and 32 files of older ones, a tenth of that each. On a volume that
  # outlives Pods, folders of those that are gone are yours to delete.
  volume:
    emptyDir: {}

# While no replica answers, no Pod is created in a governed namespace. With this, one is if its
# nodeSelector keeps the classes of all applications of its namespace, whichever it is of: an
# admission policy of the API server's own judges it.
failStatic: false

# The elected replica audits the governed namespaces every ten minutes, and writes what it finds
# into the PolicyReport affinity-webhook of each. The CRD of wgpolicyk8s.io/v1alpha2 comes with
# whatever shows them. The server may then list the ownerKinds too.
policyReports: false

binaryAffinity:
  # What becomes of a Pod whose require_with_tag or require_without_tag leaves no node
  # now: Deny (409), or Warn, and it waits where an autoscaler sees it.
  unsatisfiableRequire: Deny
  # Refuses values with weights already, as release 0.3.0 will.
  refuseWeights: false

crds:
  # CRDs are ordinary templates, so that an upgrade brings their new fields, with
  # helm.sh/resource-policy: keep, so that neither an uninstall nor switching this
  # off removes them with every AffinityClass of the cluster.
  install: true
  # Tenants among them. Off where a platform serves tenants.apps.cozystack.io by an
  # API server of its own: the two cannot be served side by side.
  tenants: true

# A namespace is governed by its label affinity.cozystack.io/enforce. A platform
# that labels the namespaces of its tenants may have those governed from birth:
# a namespace with labelKey (and one of labelValues, unless empty) and without
# affinity.cozystack.io/enforce has this mode.
platformNamespaces:
  labelKey: ""
  labelValues: []
  mode: deny

# Never governed, beside kube-system and the release's own namespace.
excludedNamespaces: []

# Who may set, change or remove the labels of namespaces that decide what is
# governed. Everybody else who writes namespaces must leave them as they are.
# Controllers that only finalize or update a namespace need no mention here.
# Add the account that creates the namespaces of tenants, for example
# system:serviceaccount:flux-system:helm-controller.
namespaceLabels:
  users: []
  groups:
    - system:masters
    - kubeadm:cluster-admins

# Groups that may read AffinityClasses, as everybody who deploys has to: whoever is to name
# one must see which there are. Their status counts releases and names none.
classReaders: ["system:authenticated"]

certificates:
  ca:
    duration: 87600h
    renewBefore: 8760h
  leaf:
    duration: 720h
    renewBefore: 240h

# Who may call the webhook's port: an AdmissionReview is believed as it comes. Let it be
# the API server alone, by the certificate that it calls with, or by where it calls from;
# docs/security.md, "Who may ask".
clients:
  # A ConfigMap beside the server, with the CA of that certificate under ca.crt.
  caConfigMap: ""
  # Common names of the certificate; empty: any that the CA signed.
  allowedNames: []
networkPolicy:
  enabled: false
  # Peers of a NetworkPolicy, such as {ipBlock: {cidr: 192.0.2.10/32}} for each node of
  # the control plane.
  apiServer: []

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

# The alerts of docs/operations.md, for a cluster with the Prometheus operator. The
# one for the certificate fires three days before its end: renewBefore of the leaf
# is to be more than that.
prometheusRule:
  enabled: false
  labels: {}

# A Grafana dashboard, as a ConfigMap with the label grafana_dashboard: "1".
dashboard:
  enabled: false
  labels: {}

# The page of affinityctl ui, behind a proxy that knows the users and passes on the bearer token
# that each has for the API server. The page has no rights of its own; docs/page.md.
ui:
  enabled: false
  image:
    repository: cozystack/affinityctl
    # Empty: the chart's appVersion.
    tag: ""
    digest: ""
  # Names, with their port if they have one, by which the proxy calls it; empty: any.
  hosts: []
  # Peers of a NetworkPolicy: the proxy's Pods. The page is not encrypted, and takes tokens.
  from: []
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 1Gi

# Kinds that own Pods, directly or through other kinds; the server may get (their
# metadata is all it reads) but list them only for policyReports. Further kinds: here, or
# in any ClusterRole labelled affinity.cozystack.io/owner-kinds: "true". Secrets
# are refused: no Secret owns a Pod.
ownerKinds:
  - {group: "", resources: [persistentvolumeclaims, pods, replicationcontrollers]}
  - {group: acme.cert-manager.io, resources: [challenges, orders]}
  - {group: apps, resources: [daemonsets, deployments, replicasets, statefulsets]}
  - {group: apps.foundationdb.org, resources: [foundationdbclusters]}
  - {group: batch, resources: [cronjobs, jobs]}
  - {group: cdi.kubevirt.io, resources: [dataimportcrons, datavolumes]}
  - {group: cert-manager.io, resources: [certificaterequests, certificates]}
  - {group: clickhouse-keeper.altinity.com, resources: [clickhousekeeperinstallations]}
  - {group: clickhouse.altinity.com, resources: [clickhouseinstallations]}
  - {group: cluster.x-k8s.io, resources: [clusters, machinedeployments, machines, machinesets]}
  - {group: core.strimzi.io, resources: [strimzipodsets]}
  - {group: databases.spotahome.com, resources: [redisfailovers]}
  - {group: etcd.aenix.io, resources: [etcdclusters, etcdmembers]}
  - {group: k8s.mariadb.com, resources: [backups, mariadbs, maxscales, restores]}
  - {group: kafka.strimzi.io, resources: [kafkabridges, kafkaconnects, kafkanodepools, kafkas]}
  - {group: kamaji.clastix.io, resources: [tenantcontrolplanes]}
  - {group: kubevirt.io, resources: [virtualmachineinstancereplicasets, virtualmachineinstances, virtualmachines]}
  - {group: networking.k8s.io, resources: [ingresses]}
  - {group: operator.victoriametrics.com, resources: [vlogs, vmagents, vmalertmanagers, vmalerts, vmclusters, vmsingles]}
  - {group: pool.kubevirt.io, resources: [virtualmachinepools]}
  - {group: postgresql.cnpg.io, resources: [clusters, poolers]}
  - {group: psmdb.percona.com, resources: [perconaservermongodbs]}
  - {group: rabbitmq.com, resources: [rabbitmqclusters]}
  - {group: seaweed.seaweedfs.com, resources: [seaweeds]}
