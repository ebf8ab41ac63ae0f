package parity_test

import (
	"fmt"
	"testing"
)

// corpus returns every scenario.
func corpus(t *testing.T) []*scenario {
	t.Helper()
	return append(failedReadScenarios(), []*scenario{
		modeScenario(), standardScenario(), injectionScenario(), exclusiveScenario(), exemptTemplateScenario(), exemptionScenario(), restoreScenario(), tenantScenario("tenants"), tenantScenario("helmreleases"), neighbourScenario(), brokenChainScenario(), forbiddenOwnerScenario(), unresolvedOwnerScenario(), forbiddenReadScenario("classes", "affinityclasses"),
		forbiddenReadScenario("exemptions", "affinityexemptions"), forbiddenReadScenario("neighbours", "nodes"), classChangeScenario(), binaryValueScenario(t), operatorScenario(t), ownerChainScenario(), templateScenario(), policyObjectScenario(), releaseScenario(), applicationScenario(), valuesFromScenario(), forbiddenValuesScenario(), clusterDefaultScenario(), previousDeliveryScenario(),
	}...)
}

// class returns an AffinityClass with the given spec in YAML.
func class(name, spec string) object {
	return parseYAML(fmt.Sprintf("{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s}, spec: %s}", name, spec))[0]
}

func classes() []object {
	return []object{
		class("dc1", `{nodeSelector: {topology.kubernetes.io/zone: dc1}}`),
		class("dc2", `{nodeSelector: {topology.kubernetes.io/zone: dc2}}`),
		class("fast", `{nodeSelector: {topology.kubernetes.io/zone: dc1, disk: ssd}}`),
		class("dc12", `{nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}]}]}`),
		class("warned", `{nodeSelector: {topology.kubernetes.io/zone: dc1}, enforcementAction: Warn}`),
		class("audited", `{nodeSelector: {topology.kubernetes.io/zone: dc1}, enforcementAction: Audit}`),
	}
}

// namespace returns a Namespace with the given labels in YAML.
func namespace(name, labels string) object {
	return parseYAML(fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}}}", name, labels))[0]
}

// release returns a ready HelmRelease. Unless class is empty, the release has that class label.
func release(namespace, name, class string) object {
	labels := ""
	if class != "" {
		labels = "apps.cozystack.io/affinity-class: " + class
	}
	return parseYAML(fmt.Sprintf(`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: %s, namespace: %s, uid: u-%[2]s-%[1]s, generation: 1, labels: {%[3]s}},
  spec: {values: {affinityClass: %[4]q}}, status: {observedGeneration: 1, conditions: [{type: Ready, status: "True"}]}}`, name, namespace, labels, class))[0]
}

// pod returns a Pod with the given spec in YAML. Unless release is empty, the Pod has that release's
// Flux label.
func pod(namespace, name, release, spec string) object {
	labels := ""
	if release != "" {
		labels = "helm.toolkit.fluxcd.io/name: " + release
	}
	return parseYAML(fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: %s, labels: {%s}}, spec: %s}`, name, namespace, labels, spec))[0]
}

const unconstrained = `{containers: [{name: c, image: i}]}`

// zoneSelector returns a Pod spec that selects a zone by nodeSelector.
func zoneSelector(zone string) string {
	return fmt.Sprintf(`{containers: [{name: c, image: i}], nodeSelector: {topology.kubernetes.io/zone: %s}}`, zone)
}

// zoneAffinity returns a Pod spec that requires one of the zones by node affinity.
func zoneAffinity(zones string) string {
	return fmt.Sprintf(`{containers: [{name: c, image: i}], affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [
  {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [%s]}]}]}}}}`, zones)
}

// gatedZoneSelector is like zoneSelector, with a scheduling gate.
func gatedZoneSelector(zone string) string {
	return fmt.Sprintf(`{containers: [{name: c, image: i}], schedulingGates: [{name: g}], nodeSelector: {topology.kubernetes.io/zone: %s}}`, zone)
}

// modeScenario combines namespaces in each mode, and ungoverned ones, with classes of each
// enforcement action and with Pods that satisfy or violate them.
func modeScenario() *scenario {
	w := &scenario{name: "modes", flags: []string{"--platform-all=off", "--platform-inject=false", "--reserved-nodes=off"}, objects: classes()}
	for _, n := range []struct{ name, labels, about string }{
		{"shop", "affinity.cozystack.io/enforce: deny", "contract"},
		{"soft", "affinity.cozystack.io/enforce: warn", "mode"},
		{"quiet", "affinity.cozystack.io/enforce: audit", "mode"},
		{"open", "a: b", "ungoverned"},
		{"own", `affinity.cozystack.io/enforce: deny, cozystack.io/system: "true"`, "system namespace"},
		{"kube-system", "affinity.cozystack.io/enforce: deny", "system namespace"},
	} {
		w.objects = append(w.objects, namespace(n.name, n.labels))
		for _, r := range []struct{ name, class string }{
			{"dc1", "dc1"}, {"fast", "fast"}, {"dc12", "dc12"}, {"warned", "warned"}, {"audited", "audited"}, {"none", ""}, {"dc9", "dc9"}, {"odd", "Dc_1"}, {"", ""},
		} {
			if r.name != "" {
				w.objects = append(w.objects, release(n.name, r.name, r.class))
			}
			for i, spec := range []string{zoneSelector("dc1"), zoneSelector("dc2"), unconstrained, zoneAffinity("dc1, dc2"), gatedZoneSelector("dc2")} {
				w.cases = append(w.cases, &testCase{about: n.about, object: pod(n.name, fmt.Sprintf("p%s-%d", r.name, i), r.name, spec)})
			}
		}
	}
	return w
}
