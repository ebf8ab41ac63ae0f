package parity_test

import "fmt"

// tenantScenario has Tenants from the given tenant source. Each has a namespace with releases that
// request a class in every possible way, and Pods of those releases.
func tenantScenario(source string) *scenario {
	w := &scenario{name: "Tenants of " + source, flags: []string{"--tenant-source", source}, objects: classes()}
	for i, spec := range []string{
		`{allowedAffinityClasses: [dc1, dc2], defaultAffinityClass: dc1}`, `{allowedAffinityClasses: [dc1, dc2]}`, `{allowedAffinityClasses: []}`, `{}`, `{defaultAffinityClass: dc1}`,
		`{allowedAffinityClasses: [dc9], defaultAffinityClass: dc9}`, `{allowedAffinityClasses: [dc12]}`, "",
	} {
		name := fmt.Sprintf("t%d", i)
		home := "tenant-" + name
		w.objects = append(w.objects, namespace(home, `affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"`))
		if spec != "" {
			w.objects = append(w.objects, tenant(source, name, spec))
		}
		for n, obj := range releaseVariants(home) {
			release := fmt.Sprintf("r%d", n)
			w.cases = append(w.cases, &testCase{about: "release", object: obj})
			for l, variant := range variants() {
				if (i+n+l)%7 == 0 {
					w.cases = append(w.cases, &testCase{about: "tenant", object: pod(home, fmt.Sprintf("p%d-%d", n, l), release, variant.spec)})
				}
			}
		}
		w.cases = append(w.cases, &testCase{about: "tenant", object: pod(home, "free-in", "", zoneSelector("dc1"))}, &testCase{about: "tenant", object: pod(home, "free-out", "", zoneSelector("dc3"))},
			&testCase{about: "tenant", object: deployment(pod(home, "", "", zoneSelector("dc3")), "free")})
	}
	w.objects = append(w.objects, namespace("tenant-open", `affinity.cozystack.io/tenant: "true"`), tenant(source, "open", `{allowedAffinityClasses: [dc1]}`))
	for i, spec := range []string{zoneSelector("dc1"), zoneSelector("dc2"), unconstrained} {
		w.cases = append(w.cases, &testCase{about: "tenant not governed", object: pod("tenant-open", fmt.Sprintf("p%d", i), "", spec)})
	}
	return w
}

// tenant returns a child of the root tenant, as a Tenant or a HelmRelease depending on source.
func tenant(source, name, spec string) object {
	if source == "tenants" {
		return parseYAML(fmt.Sprintf("{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: %s, namespace: tenant-root}, spec: %s}", name, spec))[0]
	}
	return parseYAML(fmt.Sprintf(`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: tenant-%s, namespace: tenant-root,
  labels: {apps.cozystack.io/application.kind: Tenant, apps.cozystack.io/application.name: %[1]s}}, spec: {values: %s}}`, name, spec))[0]
}

// releaseVariants returns one release for each way of requesting a class.
func releaseVariants(namespace string) []object {
	var all []object
	for i, one := range []struct{ annotations, spec string }{
		{"", `values: {affinityClass: dc1}`}, {"", `values: {affinityClass: fast}`}, {"", `values: {affinityClass: dc9}`}, {"", `values: {replicas: 1}`}, {"", ``},
		{"", `values: {affinityClass: 7}`}, {"affinity.cozystack.io/class: dc12", ``}, {"affinity.cozystack.io/class: dc1", `values: [a]`},
		{`affinity.cozystack.io/inject-values: "false"`, `values: {affinityClass: dc1}`},
	} {
		all = append(all, parseYAML(fmt.Sprintf(`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: r%d, namespace: %s, uid: u%[1]d, annotations: {%[3]s},
  labels: {apps.cozystack.io/affinity-class: forged}}, spec: {%[4]s}}`, i, namespace, one.annotations, one.spec))[0])
	}
	return all
}

// releaseScenario has releases that inherit their class from a parent, a release that bypassed the
// mutating webhook, and a Pod of a release with an invalid class.
func releaseScenario() *scenario {
	w := &scenario{name: "releases", objects: append(classes(), class("void", `{}`),
		namespace("shop", "affinity.cozystack.io/enforce: deny"), release("shop", "parent", "dc1"))}
	parent := w.objects[len(w.objects)-1]["metadata"].(object)["labels"].(object)
	parent["apps.cozystack.io/application.kind"], parent["apps.cozystack.io/application.name"], parent["apps.cozystack.io/application.group"] = "App", "parent", "apps.cozystack.io"
	for i, named := range []string{"dc1", "dc2", ""} {
		part := release("shop", fmt.Sprintf("part%d", i), "")
		part["metadata"].(object)["labels"] = object{"helm.toolkit.fluxcd.io/name": "parent", "helm.toolkit.fluxcd.io/namespace": "shop"}
		part["spec"] = object{"values": object{"affinityClass": named}}
		w.cases = append(w.cases, &testCase{about: "release", object: part})
		for n, spec := range []string{zoneSelector("dc1"), zoneSelector("dc2")} {
			w.cases = append(w.cases, &testCase{about: "part", object: pod("shop", fmt.Sprintf("p%d-%d", i, n), fmt.Sprintf("part%d", i), spec)})
		}
	}
	bare := release("shop", "bare", "")
	bare["spec"] = object{"values": object{"affinityClass": "dc1"}}
	w.objects = append(w.objects, release("shop", "void", "void"))
	w.cases = append(w.cases, &testCase{about: "bare", object: bare, skipMutation: true}, &testCase{about: "invalid class", object: pod("shop", "void", "void", zoneSelector("dc1"))})
	return w
}

// policyObjectScenario has valid and invalid AffinityClasses and Tenants.
func policyObjectScenario() *scenario {
	w := &scenario{name: "classes and Tenants", objects: classes()}
	for i, spec := range []string{
		`{nodeSelector: {topology.kubernetes.io/zone: dc1}}`, `{nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}`, `{}`,
		`{nodeSelector: {disk: ssd}, nodeSelectorTerms: [{matchExpressions: [{key: a, operator: In, values: [b]}]}]}`, `{nodeSelector: {topology.kubernetes.io/zone: "-"}}`,
		`{nodeSelector: {a b: c}}`, `{nodeSelectorTerms: [{}]}`, `{nodeSelector: {a: b}, enforcementAction: Warn}`, `{nodeSelector: {a: b}, enforcementAction: Maybe}`,
	} {
		w.cases = append(w.cases, &testCase{about: "class", object: class(fmt.Sprintf("new%d", i), spec)})
	}
	for i, spec := range []string{
		`{}`, `{allowedAffinityClasses: [dc1]}`, `{allowedAffinityClasses: []}`, `{allowedAffinityClasses: [Dc_1]}`, `{allowedAffinityClasses: [dc9]}`,
		`{allowedAffinityClasses: [dc1], defaultAffinityClass: dc1}`, `{allowedAffinityClasses: [dc1], defaultAffinityClass: dc12}`,
	} {
		w.cases = append(w.cases, &testCase{about: "Tenant", object: tenant("tenants", fmt.Sprintf("new%d", i), spec)})
	}
	lost := tenant("tenants", "new7", `{}`)
	lost["metadata"].(object)["namespace"] = "shop"
	w.cases = append(w.cases, &testCase{about: "Tenant", object: lost})
	return w
}
