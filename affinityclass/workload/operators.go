package workload

import (
	"sync"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// This file holds the default table of operator custom resources, with the paths of the fields that
// control the scheduling of their Pods. Each kind has one Role for each group of its Pods; table.go explains
// the fields of a Role and the syntax of its paths. The functions at the top abbreviate common roles, and
// operators lists the entries.

// The field names of a Pod spec, which most operators reuse.
const (
	nodeSelector = "nodeSelector"
	nodeAffinity = "affinity.nodeAffinity"
	tolerations  = "tolerations"
)

// podSpec returns a role whose fields have the same names as in a Pod spec. at and pod become Role.At
// and Role.Pod. For example, podSpec("spec.metrics", "exporter") means that the Pods exist if the object
// has spec.metrics, and that their nodeSelector is at spec.metrics.exporter.nodeSelector.
func podSpec(at string, pod ...string) Role {
	return Role{
		At: at, Pod: pod, NodeSelector: []string{nodeSelector}, NodeAffinity: []string{nodeAffinity}, Tolerations: []string{tolerations},
	}
}

// whileEnabled returns a podSpec role that applies only if the field at the path enabled is true. That path is
// relative to at. If it lists several paths, separated by commas, all of them must be true.
func whileEnabled(at, enabled string, pod ...string) Role {
	role := podSpec(at, pod...)
	role.Enabled = enabled
	return role
}

// unless returns the role, disabled when any of the paths is present.
func unless(role Role, paths ...string) Role {
	role.Unless = paths
	return role
}

// strimzi returns a Strimzi role, which has no node selector. The Pod path defaults to template.pod.
func strimzi(at string, pod ...string) Role {
	if len(pod) == 0 {
		pod = []string{"template.pod"}
	}
	return Role{At: at, Pod: pod, NodeAffinity: []string{nodeAffinity}, Tolerations: []string{tolerations}}
}

// percona returns the role of one component of a PerconaServerMongoDB. enabled becomes Role.Enabled, so
// "" means that the component needs no switch.
func percona(at, enabled string, pod ...string) Role {
	role := whileEnabled(at, enabled, pod...)
	role.NodeAffinity = []string{"affinity.advanced.nodeAffinity"}
	return role
}

// clickHouse returns an entry for Altinity's operator. It defines named Pod templates, and Pods are
// unconstrained unless one of those is referenced. The first role covers each template. The second
// covers the unconstrained Pods, and applies only if the object references no template. Its Bare is the field
// that messages then tell the user to set.
func clickHouse(group, kind string) Entry {
	return Entry{Group: group, Kind: kind, Roles: []Role{
		podSpec("spec.templates.podTemplates[]", "spec"),
		{At: "spec", Bare: "defaults.templates.podTemplate", Unless: []string{
			"defaults.templates.podTemplate",
			"configuration.clusters[].templates.podTemplate",
			"configuration.clusters[].layout.shards[].templates.podTemplate",
			"configuration.clusters[].layout.replicas[].templates.podTemplate",
			"configuration.clusters[].layout.shards[].replicas[].templates.podTemplate",
		}},
	}}
}

func openSearch(group string) Entry {
	return Entry{Group: group, Kind: "OpenSearchCluster", Roles: []Role{
		podSpec("spec.nodePools[]"), podSpec("spec", "bootstrap"), whileEnabled("spec.dashboards", "enable"),
	}}
}

// elasticParts returns roles for Elastic's operator, each of which has a podTemplate.
func elasticParts(at ...string) []Role {
	var roles []Role
	for _, path := range at {
		roles = append(roles, podSpec(path, "podTemplate.spec"))
	}
	return roles
}

// specEntries returns entries for kinds that have the scheduling fields directly in spec.
func specEntries(group string, kinds ...string) []Entry {
	var entries []Entry
	for _, kind := range kinds {
		entries = append(entries, Entry{Group: group, Kind: kind, Roles: []Role{podSpec("spec")}})
	}
	return entries
}

// templateEntries returns entries for kinds that have a Pod template in spec.template.
func templateEntries(group string, kinds ...string) []Entry {
	var entries []Entry
	for _, kind := range kinds {
		entries = append(entries, Entry{Group: group, Kind: kind, Roles: []Role{podSpec("spec", "template.spec")}})
	}
	return entries
}

// operators returns the entries of the default table. docs/guides/integrations.md lists their kinds, and a test
// compares the two. Source: the API types and CRDs of each operator.
//
// The paths do not show these properties of the operators:
//
//   - Argo Rollouts: the post renderer patches a Rollout's own template. With workloadRef, it patches only the
//     referenced workload.
//   - ClickHouse: a Pod template has an effect only where the resource refers to it. "check" does not track which
//     Pods use which template.
//   - CloudNativePG: the spec.template.spec of a Pooler requires containers, which can be an empty list. The post
//     renderer adds that if it is missing.
//   - etcd of etcd-operator.cozystack.io takes only an affinity, so it cannot use tainted nodes.
//   - Keycloak and RabbitMQ take a nodeSelector only in their override of the Pod template.
//   - Knative accepts the fields only if config-features enables kubernetes.podspec-nodeselector, -affinity and
//     -tolerations.
//   - KubeVirt: importer and hot-plug Pods do not get the selector. They need injection or an exemption.
//   - MariaDB: the Jobs that recover a replica or a Galera cluster need injection. So does spec.maxScale, unless a
//     separate MaxScale resource replaces it.
//   - Percona and Spotahome drop their default anti-affinity if the resource sets any affinity.
//   - Strimzi: a KafkaNodePool with its own spec.template.pod inherits nothing from the Pod template of its Kafka.
//     The post renderer patches only such pools.
func operators() []Entry {
	entries := []Entry{
		{Group: "postgresql.cnpg.io", Kind: "Cluster", Roles: []Role{
			{At: "spec", Pod: []string{"affinity"}, NodeSelector: []string{nodeSelector}, NodeAffinity: []string{"nodeAffinity"}, Tolerations: []string{tolerations}},
		}},
		{Group: "kafka.strimzi.io", Kind: "Kafka", Roles: []Role{
			strimzi("spec", "kafka.template.pod"), strimzi("spec.zookeeper"), strimzi("spec.entityOperator"),
			strimzi("spec.cruiseControl"), strimzi("spec.kafkaExporter"),
		}},
		{Group: "kafka.strimzi.io", Kind: "KafkaNodePool", Roles: []Role{ // without a Pod template it inherits the Kafka's
			{At: "spec.template.pod", NodeAffinity: []string{nodeAffinity}, Tolerations: []string{tolerations}},
		}},
		{Group: "databases.spotahome.com", Kind: "RedisFailover", Roles: []Role{podSpec("spec", "redis"), podSpec("spec", "sentinel")}},
		// The operator ignores the scheduling fields in spec.replication.replica.bootstrapFrom.restoreJob,
		// and gives that Job the ones in spec.
		{Group: "k8s.mariadb.com", Kind: "MariaDB", Roles: []Role{
			podSpec("spec"), whileEnabled("spec.metrics", "enabled", "exporter"), podSpec("spec.bootstrapFrom", "restoreJob"),
			{At: "spec.maxScale", Enabled: "enabled"}, // only a separate MaxScale resource has scheduling fields
		}},
		{Group: "k8s.mariadb.com", Kind: "MaxScale", Roles: []Role{podSpec("spec"), whileEnabled("spec.metrics", "enabled", "exporter")}},
		{Group: "rabbitmq.com", Kind: "RabbitmqCluster", Roles: []Role{{
			At:           "spec",
			NodeSelector: []string{"override.statefulSet.spec.template.spec.nodeSelector"},
			NodeAffinity: []string{"override.statefulSet.spec.template.spec.affinity.nodeAffinity", nodeAffinity},
			Tolerations:  []string{"override.statefulSet.spec.template.spec.tolerations", tolerations},
		}}},
		{Group: "psmdb.percona.com", Kind: "PerconaServerMongoDB", Roles: []Role{
			percona("spec.replsets[]", ""), percona("spec.replsets[].arbiter", "enabled"),
			percona("spec.replsets[].nonvoting", "enabled"), percona("spec.replsets[].hidden", "enabled"),
			percona("spec.sharding", "enabled", "configsvrReplSet"), percona("spec.sharding", "enabled", "mongos"),
			// The operator always disables the arbiter of the config servers.
			percona("spec.sharding", "enabled,configsvrReplSet.nonvoting.enabled", "configsvrReplSet.nonvoting"),
			percona("spec.sharding", "enabled,configsvrReplSet.hidden.enabled", "configsvrReplSet.hidden"),
		}},
		openSearch("opensearch.opster.io"), openSearch("opensearch.org"), // the old and the new API group
		clickHouse("clickhouse.altinity.com", "ClickHouseInstallation"),
		clickHouse("clickhouse-keeper.altinity.com", "ClickHouseKeeperInstallation"),
		{Group: "etcd-operator.cozystack.io", Kind: "EtcdCluster", Roles: []Role{{At: "spec", NodeAffinity: []string{nodeAffinity}}}},
		{Group: "etcd.aenix.io", Kind: "EtcdCluster", Roles: []Role{podSpec("spec", "podTemplate.spec")}},
		{Group: "apps.foundationdb.org", Kind: "FoundationDBCluster", Roles: []Role{
			// A process class without a Pod template uses that of the class "general". A leading "/" starts at the root.
			podSpec("spec.processes.*", "podTemplate.spec", "/spec.processes.general.podTemplate.spec"),
			{At: "spec", Bare: "processes.general.podTemplate", Unless: []string{"processes.general"}},
		}},
		{Group: "kubevirt.io", Kind: "VirtualMachine", Roles: []Role{podSpec("spec", "template.spec")}},
		{Group: "kamaji.clastix.io", Kind: "TenantControlPlane", Roles: []Role{podSpec("spec", "controlPlane.deployment")}},
		{Group: "argoproj.io", Kind: "Rollout", Roles: []Role{
			unless(podSpec("spec", "template.spec"), "workloadRef"), // workloadRef takes the template from another workload
		}},
	}
	entries = append(entries, specEntries("k8s.mariadb.com", "Backup", "Restore", "SqlJob")...)
	entries = append(entries, specEntries("kubevirt.io", "VirtualMachineInstance")...)
	entries = append(entries, publicChartEntries()...)
	entries = append(entries, cozystackEntries()...)
	entries = append(entries, podlessEntries()...)
	entries = append(entries, templateEntries(kruiseGroup, perNodeKinds...)...)
	entries = append(entries, templateEntries("postgresql.cnpg.io", "Pooler")...)
	entries = append(entries, templateEntries("serving.knative.dev", "Service", "Configuration")...)
	entries = append(entries, templateEntries("kubevirt.io", "VirtualMachineInstanceReplicaSet")...)
	return entries
}

// Operators returns the default table of known operators.
func Operators() *Table { return operatorTable() }

// operatorTable is built once, because several commands look up the kind of each object in it.
var operatorTable = sync.OnceValue(func() *Table {
	table := &Table{entries: map[schema.GroupKind]Entry{}}
	return table.With(operators()...)
})

// publicChartEntries lists operators that popular public charts install. Source: their CRDs, read
// with OfDefinition (test/integration/delivery/operators checks some of them), the Keycloak operator guide, and the NATS
// API types.
func publicChartEntries() []Entry {
	entries := []Entry{
		{Group: "minio.min.io", Kind: "Tenant", Roles: []Role{podSpec("spec.pools[]"), podSpec("spec.kes")}},
		{Group: "elasticsearch.k8s.elastic.co", Kind: "Elasticsearch", Roles: []Role{podSpec("spec.nodeSets[]", "podTemplate.spec")}},
		{Group: "beat.k8s.elastic.co", Kind: "Beat", Roles: elasticParts("spec.daemonSet", "spec.deployment")},
		{Group: "agent.k8s.elastic.co", Kind: "Agent", Roles: elasticParts("spec.daemonSet", "spec.deployment", "spec.statefulSet")},
		{Group: "redis.redis.opstreelabs.in", Kind: "RedisCluster", Roles: []Role{podSpec("spec", "redisLeader"), podSpec("spec", "redisFollower")}},
		{Group: "redis.redis.opstreelabs.in", Kind: "RedisReplication", Roles: []Role{podSpec("spec"), podSpec("spec.sentinel")}},
		{Group: "k8s.keycloak.org", Kind: "Keycloak", Roles: []Role{{
			At:           "spec",
			NodeSelector: []string{"unsupported.podTemplate.spec.nodeSelector"},
			NodeAffinity: []string{"unsupported.podTemplate.spec.affinity.nodeAffinity", "scheduling.affinity.nodeAffinity"},
			Tolerations:  []string{"unsupported.podTemplate.spec.tolerations", "scheduling.tolerations"},
		}}},
		{Group: "kafka.strimzi.io", Kind: "KafkaConnect", Roles: []Role{strimzi("spec"), strimzi("spec.build", "/spec.template.buildPod")}},
		{Group: "nats.io", Kind: "NatsCluster", Roles: []Role{{
			At: "spec", Pod: []string{"pod"}, NodeSelector: []string{nodeSelector}, Tolerations: []string{tolerations},
		}}},
	}
	entries = append(entries, specEntries("monitoring.coreos.com", "Alertmanager", "Prometheus", "PrometheusAgent", "ThanosRuler")...)
	entries = append(entries, specEntries("redis.redis.opstreelabs.in", "Redis", "RedisSentinel")...)
	for group, kind := range map[string]string{
		"apm": "ApmServer", "enterprisesearch": "EnterpriseSearch", "kibana": "Kibana", "logstash": "Logstash", "maps": "ElasticMapsServer",
	} {
		entries = append(entries, Entry{Group: group + ".k8s.elastic.co", Kind: kind, Roles: elasticParts("spec")})
	}
	for _, kind := range []string{"KafkaBridge", "KafkaMirrorMaker2"} {
		entries = append(entries, Entry{Group: "kafka.strimzi.io", Kind: kind, Roles: []Role{strimzi("spec")}})
	}
	return entries
}

// podlessEntries lists the kinds of known operators that create no Pods.
func podlessEntries() []Entry {
	var entries []Entry
	for group, kinds := range map[string][]string{
		"argoproj.io":           {"AppProject", "ApplicationSet"},
		"k8s.keycloak.org":      {"KeycloakRealmImport"},
		"k8s.mariadb.com":       {"Connection", "Database", "Grant", "User"},
		"kafka.strimzi.io":      {"KafkaConnector", "KafkaRebalance", "KafkaTopic", "KafkaUser"},
		"kamaji.clastix.io":     {"DataStore"},
		"monitoring.coreos.com": {"AlertmanagerConfig", "PodMonitor", "Probe", "PrometheusRule", "ScrapeConfig", "ServiceMonitor"},
		"opensearch.opster.io":  {"OpensearchActionGroup", "OpensearchRole", "OpensearchTenant", "OpensearchUser", "OpensearchUserRoleBinding"},
		"opensearch.org": {
			"OpensearchActionGroup", "OpensearchComponentTemplate", "OpensearchIndexTemplate", "OpenSearchISMPolicy", "OpensearchRole",
			"OpensearchSnapshotPolicy", "OpensearchTenant", "OpensearchUser", "OpensearchUserRoleBinding",
		},
		"postgresql.cnpg.io":  {"Backup", "ClusterImageCatalog", "Database", "ImageCatalog", "Publication", "ScheduledBackup", "Subscription"},
		"psmdb.percona.com":   {"PerconaServerMongoDBBackup", "PerconaServerMongoDBRestore"},
		"rabbitmq.com":        {"Binding", "Exchange", "Federation", "Permission", "Policy", "Queue", "Shovel", "TopicPermission", "User", "Vhost"},
		"serving.knative.dev": {"DomainMapping", "Route"},
	} {
		for _, kind := range kinds {
			entries = append(entries, Entry{Group: group, Kind: kind})
		}
	}
	return entries
}

// Operates reports whether any kind of the API group creates Pods. If so, an unknown kind of that
// group may create Pods too.
func (t *Table) Operates(group string) bool {
	for kind, entry := range t.entries {
		if kind.Group == group && len(entry.Roles) > 0 {
			return true
		}
	}
	return false
}
