package workload

import "slices"

// cozystackEntries lists the kinds in Cozystack's application charts that no other table covers.
// Source: the CRDs that Cozystack installs.
func cozystackEntries() []Entry {
	const (
		victoriaMetrics = "operator.victoriametrics.com"
		clusterAPIInfra = "infrastructure.cluster.x-k8s.io"
		grafana         = "grafana.integreatly.org"
	)
	loadBalancer := whileEnabled("spec.requestsLoadBalancer", "enabled", "spec")
	return slices.Concat(
		[]Entry{
			{Group: "controlplane.cluster.x-k8s.io", Kind: "KamajiControlPlane", Roles: []Role{podSpec("spec", "deployment")}},
			// The template is immutable, so no post renderer may patch it. Post renderers patch only the roles whose
			// At is "spec" (see Role.settable), so At, the first argument of podSpec, is "spec.template" here.
			{Group: clusterAPIInfra, Kind: "KubevirtMachineTemplate", Roles: []Role{
				podSpec("spec.template", "spec.virtualMachineTemplate.spec.template.spec"),
			}},
			{Group: victoriaMetrics, Kind: "VMCluster", Roles: []Role{
				podSpec("spec.vminsert"), podSpec("spec.vmselect"), podSpec("spec.vmstorage"), loadBalancer,
			}},
			{Group: victoriaMetrics, Kind: "VLCluster", Roles: []Role{
				podSpec("spec.vlinsert"), podSpec("spec.vlselect"), podSpec("spec.vlstorage"), loadBalancer,
			}},
			{Group: grafana, Kind: "Grafana", Roles: []Role{unless(podSpec("spec", "deployment.spec.template.spec"), "external")}},
			{Group: "apps.foundationdb.org", Kind: "FoundationDBBackup", Roles: []Role{
				podSpec("spec.podTemplateSpec", "spec"),
				// Without podTemplateSpec, the Pods have no scheduling fields, and messages tell the user to set it.
				{At: "spec", Bare: "podTemplateSpec", Unless: []string{"podTemplateSpec"}},
			}},
		},
		specEntries(victoriaMetrics, "VLSingle", "VMAgent", "VMAlert", "VMAlertmanager", "VMAuth", "VMSingle"),
		entriesWithoutPods("cozystack.io", "ApplicationDefinition", "Package", "PackageSource", "SchedulingClass", "Workload", "WorkloadMonitor"),
		entriesWithoutPods(clusterAPIInfra, "KubevirtCluster"),
		entriesWithoutPods(grafana, "GrafanaDashboard", "GrafanaDatasource", "GrafanaFolder"),
		entriesWithoutPods(victoriaMetrics, "VMAlertmanagerConfig", "VMNodeScrape", "VMPodScrape", "VMProbe", "VMRule",
			"VMScrapeConfig", "VMServiceScrape", "VMStaticScrape", "VMUser"),
	)
}

func entriesWithoutPods(group string, kinds ...string) []Entry {
	var entries []Entry
	for _, kind := range kinds {
		entries = append(entries, Entry{Group: group, Kind: kind})
	}
	return entries
}
