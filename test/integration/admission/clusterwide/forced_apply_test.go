package clusterwide_test

import (
	"fmt"
	"strings"
	"testing"
)

// The program forceapply uses Flux's real ssa package.
func TestFlux_ForcedApplyDeletesNothingThatWeReject(t *testing.T) {
	const identity = "kubectl get -f - -o jsonpath={.metadata.uid}{.metadata.deletionTimestamp}"
	c := start(t)
	c.createNamespace(t, "apps", "labels: {affinity.cozystack.io/enforce: deny}")

	shop := func(mode, allowed, defaultClass string) string {
		return namespace("shop", fmt.Sprintf(`labels: {affinity.cozystack.io/enforce: %s},
annotations: {affinity.cozystack.io/allowed-classes: %q, affinity.cozystack.io/default-class: %q}`, mode, allowed, defaultClass))
	}
	release := func(class string) string {
		return fmt.Sprintf(`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {namespace: apps, name: db},
spec: {interval: 1h, chartRef: {kind: HelmChart, name: db}, values: {affinityClass: %q}}}`, class)
	}
	needsNeighbour := func(spec string) string {
		return withMetadata(pod("apps", "p", spec), `annotations: {affinity.cozystack.io/binary: '{"require_with_tag":["absent"]}'}`)
	}
	configMap := func(value string) string {
		return "{apiVersion: v1, kind: ConfigMap, metadata: {namespace: apps, name: c}, immutable: true, data: {key: " + value + "}}"
	}
	c.await(t, 1, "denied request", shop("Deny", "general", "general"), dryRun)

	for _, apply := range []string{"forceapply", "kubectl apply --force --timeout=1m -f -"} {
		for stored, edits := range map[string][]string{
			shop("deny", "general", "general"): {
				shop("Deny", "general", "general"), shop("deny", "general", "spare"),
				shop("deny", "general", "it is immutable"), shop("deny", "general,immutable field", "general"),
				shop("deny", strings.Repeat("a,", 60_000), "a"),
			},
			release("general"): {release("missing"), release("it is immutable")},
			needsNeighbour("schedulingGates: [{name: quota}]"): {needsNeighbour("")},
		} {
			c.await(t, 0, "", stored, apply)
			_, before := c.run(t, stored, identity)
			for _, edit := range edits {
				c.expect(t, 1, "denied (the )?request", edit, apply)
				if _, after := c.run(t, stored, identity); after != before {
					t.Fatalf("%s has deleted the object: %.300s", apply, edit)
				}
			}
		}

		// The same command does replace an object with an immutable field.
		c.expect(t, 0, "", configMap("a"), apply)
		c.expect(t, 0, "", configMap("b"), apply)
	}
}
