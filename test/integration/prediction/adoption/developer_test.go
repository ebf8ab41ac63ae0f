package adoption_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// grant gives a user a built-in role in the namespace, and returns the flag that acts as that user.
func (n namespace) grant(role string) string {
	n.t.Helper()
	n.kubectl("", "create", "rolebinding", role, "--clusterrole="+role, "--user=dana")
	harness.Holds(n.t, "the user can read the published policy", func() bool {
		_, out, _ := n.run("kubectl", "", "get", "namespaceaffinities", "-o", "yaml", "--as=dana")
		return strings.Contains(out, "dc1") && strings.Contains(out, "deny")
	})
	return "--as=dana"
}

func TestWhy_WithEditRole(t *testing.T) {
	n := newNamespace(t, "developer")
	n.kubectl("", "annotate", "namespace", n.name, defaultDC1)
	as := n.grant("edit")
	n.apply(strings.Replace(webDeployment("", inDC1), "name: c,", "name: c, resources: {requests: {cpu: 200}},", 1))
	n.apply(strings.ReplaceAll(webDeployment("", "nodeName: dc1"), "web", "pinned"))
	n.apply(strings.ReplaceAll(webDeployment("", ""), "web", "denied"))
	harness.Holds(t, "the scheduler has rejected the Pod", func() bool {
		return strings.Contains(n.kubectl("", "get", "pods", "-o", "yaml"), "Insufficient cpu")
	})
	pod := strings.TrimSpace(n.kubectl("", "get", "pods", "-l", "app=web", "-o", "name"))

	all := n.expect("why deployment/web "+as, 0, "Deployment developer/web: it has Pending Pods", "now: 1 Pod is Pending", "Insufficient cpu", "lower its requests") +
		n.expect("why "+pod+" "+as, 0, "now: it is Pending", "Insufficient cpu", "lower its requests") +
		n.expect("why deployment/pinned "+as, 4, "pinned to a node", `cannot list resource "nodes"`) +
		n.expect("why deployment/denied "+as, 1, "new Pods would be denied")
	for _, unusable := range []string{"affinityctl preview", "kubectl label", "to the input"} {
		if strings.Contains(all, unusable) {
			t.Errorf("why suggests %q to a user with the edit role", unusable)
		}
	}
	n.expect("status "+as, 1, "Deployment developer/web: it has Pending Pods", "Insufficient")
	n.expect("workloads "+as, 0, "Problems found", `cannot list resource "nodes"`)
}
