package workload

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
