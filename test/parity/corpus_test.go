package parity_test

import (
	"fmt"
	"testing"
)

func corpus(t *testing.T) []*world {
	t.Helper()
	return append(failing(), []*world{
		modes(), exemptions(), tenants("tenants"), tenants("helmreleases"), neighbours(), broken(), forbidden(), unresolved(), unreadable("classes", "affinityclasses"),
		unreadable("exemptions", "affinityexemptions"), unreadable("neighbours", "nodes"), former(), binaryValues(t), operators(t), chained(), templates(), admitted(), released(), applications(), taking(), untaken(),
	}...)
}

// class is an AffinityClass by the YAML of its spec.
func class(name, spec string) object {
	return read(fmt.Sprintf("{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s}, spec: %s}", name, spec))[0]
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

// namespace has labels in YAML.
func namespace(name, labels string) object {
	return read(fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}}}", name, labels))[0]
}

// release has a class by its label, if any, and is ready.
func release(namespace, name, class string) object {
	labels := ""
	if class != "" {
		labels = "apps.cozystack.io/affinity-class: " + class
	}
	return read(fmt.Sprintf(`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: %s, namespace: %s, uid: u-%[2]s-%[1]s, generation: 1, labels: {%[3]s}},
  spec: {values: {affinityClass: %[4]q}}, status: {observedGeneration: 1, conditions: [{type: Ready, status: "True"}]}}`, name, namespace, labels, class))[0]
}

// pod is one of a release by its Flux label, if any, with the YAML of its spec.
func pod(namespace, name, release, spec string) object {
	labels := ""
	if release != "" {
		labels = "helm.toolkit.fluxcd.io/name: " + release
	}
	return read(fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: %s, labels: {%s}}, spec: %s}`, name, namespace, labels, spec))[0]
}

const forgotten = `{containers: [{name: c, image: i}]}`

// in selects nodes of a zone.
func in(zone string) string {
	return fmt.Sprintf(`{containers: [{name: c, image: i}], nodeSelector: {topology.kubernetes.io/zone: %s}}`, zone)
}

// within requires a zone by affinity.
func within(zones string) string {
	return fmt.Sprintf(`{containers: [{name: c, image: i}], affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [
  {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [%s]}]}]}}}}`, zones)
}

// gated has a scheduling gate.
func gated(zone string) string {
	return fmt.Sprintf(`{containers: [{name: c, image: i}], schedulingGates: [{name: g}], nodeSelector: {topology.kubernetes.io/zone: %s}}`, zone)
}

// modes are namespaces of each mode, and those that are not governed, with releases of
// classes of each action, and Pods that keep them and do not.
func modes() *world {
	w := &world{name: "modes", objects: classes()}
	for _, n := range []struct{ name, labels, about string }{
		{"shop", "affinity.cozystack.io/enforce: deny", "contract"},
		{"soft", "affinity.cozystack.io/enforce: warn", "mode"},
		{"quiet", "affinity.cozystack.io/enforce: audit", "mode"},
		{"open", "a: b", "ungoverned"},
		{"own", `affinity.cozystack.io/enforce: deny, cozystack.io/system: "true"`, "the platform's own"},
		{"kube-system", "affinity.cozystack.io/enforce: deny", "the platform's own"},
	} {
		w.objects = append(w.objects, namespace(n.name, n.labels))
		for _, r := range []struct{ name, class string }{
			{"dc1", "dc1"}, {"fast", "fast"}, {"dc12", "dc12"}, {"warned", "warned"}, {"audited", "audited"}, {"none", ""}, {"dc9", "dc9"}, {"odd", "Dc_1"}, {"", ""},
		} {
			if r.name != "" {
				w.objects = append(w.objects, release(n.name, r.name, r.class))
			}
			for i, spec := range []string{in("dc1"), in("dc2"), forgotten, within("dc1, dc2"), gated("dc2")} {
				w.cases = append(w.cases, &asked{about: n.about, object: pod(n.name, fmt.Sprintf("p%s-%d", r.name, i), r.name, spec)})
			}
		}
	}
	w.sparse = 4
	return w
}
