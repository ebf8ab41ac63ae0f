package workload

// publicChartEntries lists operators that popular public charts install. Source: their CRDs, read
// with OfDefinition (test/operators checks some of them), the Keycloak operator guide, and the NATS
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
	for _, kind := range []string{"KafkaConnect", "KafkaBridge", "KafkaMirrorMaker2"} {
		entries = append(entries, Entry{Group: "kafka.strimzi.io", Kind: kind, Roles: []Role{strimzi("spec")}})
	}
	return entries
}
