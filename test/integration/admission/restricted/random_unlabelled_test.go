package restricted_test

import (
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// With reservedNodes, no program reaches the reserved node from a namespace that is not in deny mode. Without
// the enforce label, that holds while the server is down too. A program must reach the node from the excluded
// namespace and from the one that the class lists, or the programs would prove nothing.
func TestReservedNodes_HoldAgainstRandomPrograms(t *testing.T) {
	sharedPlane, sharedEnv := cp, env
	t.Cleanup(func() { cp, env = sharedPlane, sharedEnv })
	cp = controlplane.ForTest(t, clusterOptions)
	var err error
	values := []string{
		platform.LabelledOnly, "excludedNamespaces={excluded}", "platformNamespaces.labelKey=platform,platformNamespaces.mode=warn,platformNamespaces.inject=true",
	}
	env, err = platform.Install(t.Context(), cp, platform.Options{Values: append(values, platform.ReservedNodes(gpu)...)})
	objects.Must(t, err)
	objects.Must(t, createPolicyAndNodes(t.Context()))
	reserveNode(t, "listed")

	labelled := func(name string, labels map[string]string) target {
		return target{tenantEnv: newNamespace(t, name, name, labels, nil), granted: name == "excluded" || name == "listed"}
	}
	withoutEnforceLabel := []target{labelled("excluded", nil), labelled("unlabelled", nil), labelled("platform", map[string]string{"platform": "a"})}
	notEnforcing := []target{labelled("warn", map[string]string{policy.EnforceLabel: "warn"}), labelled("audit", map[string]string{policy.EnforceLabel: "audit"})}
	listed := []target{labelled("listed", nil)} // an outage blocks its Pods too

	t.Run("server up", func(t *testing.T) {
		runRandomPrograms(t, slices.Concat(withoutEnforceLabel, notEnforcing, listed))
	})
	objects.Must(t, cp.Kill(platform.Server))
	t.Run("server down", func(t *testing.T) { runRandomPrograms(t, withoutEnforceLabel) })
}
