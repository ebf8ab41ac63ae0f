package clusterwide_test

import (
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// checkChangesOfValues writes the server's role as Helm and Argo CD do, before the policy. The policy stays as it is, as it
// does with a tool that does not prune.
func (c cluster) checkChangesOfValues(t *testing.T) {
	defaults := rulesOfServer(t)
	for values, keepsRule := range map[string]bool{
		"excludedNamespaces={registry}":           true,
		"providerNamespaces={provider}":           true,
		"platformNamespaces.mode=deny":            true,
		"platformNamespaces.mode=warn":            true,
		"platformNamespaces.labelKey=example.org": true,
		"waitForServer=false":                     false,
		"platformNamespaces.all=false":            false,

		"platformNamespaces.all=false,platformNamespaces.labelKey=example.org": false,
	} {
		c.setRulesOfServer(t, rulesOfServer(t, values))
		if keepsRule {
			c.expect(t, 1, waits, pod("shop", "p", ""), dryRun)
		} else {
			c.expect(t, 0, "created", pod("shop", "p", ""), dryRun)
		}
	}

	// A rollback restores the role of 0.17.0, which grants the verb for one name.
	previous := slices.Clone(defaults)
	previous[slices.IndexFunc(previous, func(rule rbacv1.PolicyRule) bool { return slices.Contains(rule.Verbs, "use") })].ResourceNames = []string{"wait-for-server-d8ea735e7e"}
	c.setRulesOfServer(t, previous)
	c.expect(t, 1, waits, pod("shop", "p", ""), dryRun)
	c.setRulesOfServer(t, defaults)
}

func rulesOfServer(t *testing.T, values ...string) []rbacv1.PolicyRule {
	t.Helper()
	rendered, err := platform.Rendered(t.Context(), values, "rbac/server.yaml")
	objects.Must(t, err)
	for _, object := range rendered {
		if object.GetKind() == "ClusterRole" {
			var role rbacv1.ClusterRole
			objects.Must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &role))
			return role.Rules
		}
	}
	t.Fatal("the chart has no ClusterRole for the server")
	return nil
}

// setRulesOfServer returns once the authorizer has the rules. An extra rule, which differs each time, shows that.
func (c cluster) setRulesOfServer(t *testing.T, rules []rbacv1.PolicyRule) {
	t.Helper()
	var role rbacv1.ClusterRole
	objects.Must(t, c.Client.Get(t.Context(), client.ObjectKey{Name: platform.Server}, &role))
	path := "/loaded-" + role.ResourceVersion
	role.Rules = append(slices.Clone(rules), rbacv1.PolicyRule{Verbs: []string{"get"}, NonResourceURLs: []string{path}})
	objects.Must(t, c.Client.Update(t.Context(), &role))
	c.await(t, 0, "^yes", "", "kubectl auth can-i get "+path+" --as="+platform.Account)
}
