package ui

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// tenantKubeconfig returns the kubeconfig of a member of a group that may read the workloads of one
// namespace. Its context selects no namespace.
func tenantKubeconfig(t *testing.T, p *platform.Platform, namespace, group string) string {
	t.Helper()
	read, name := []string{"get", "list", "watch"}, metav1.ObjectMeta{Namespace: namespace, Name: group}
	for _, object := range []client.Object{
		&rbacv1.Role{ObjectMeta: name, Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{""}, Resources: []string{"pods", "events", "configmaps", "persistentvolumeclaims", "replicationcontrollers"}, Verbs: read},
			{APIGroups: []string{"apps", "batch", "helm.toolkit.fluxcd.io"}, Resources: []string{"*"}, Verbs: read},
			{APIGroups: []string{v1alpha1.GroupVersion.Group}, Resources: []string{"namespaceaffinities"}, Verbs: read},
		}},
		&rbacv1.RoleBinding{ObjectMeta: name, Subjects: []rbacv1.Subject{{Kind: rbacv1.GroupKind, APIGroup: rbacv1.GroupName, Name: group}},
			RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: group}},
	} {
		if err := p.Client.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
	harness.Eventually(t, func() error {
		return p.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: v1alpha1.NamespaceAffinityName}, &v1alpha1.NamespaceAffinity{})
	})
	kubeconfig, err := p.Kubeconfig(group, "member-of-"+group, group)
	if err != nil {
		t.Fatal(err)
	}
	return kubeconfig
}

// The real admission server publishes the policy that a tenant may not read.
func TestViews_InstalledServer(t *testing.T) {
	p := serveFixture(t)
	if err := p.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	acme, analysts := tenantKubeconfig(t, p, "tenant-acme", "tenant-acme-view"), tenantKubeconfig(t, p, "analytics", "analysts")

	t.Run("an admin sees every view", func(t *testing.T) {
		checkAllViews(t, startUI(t, "--kubeconfig", p.ControlPlane.Kubeconfig()), screen{"cluster", 1280, 800, false, 1})
	})

	t.Run("a tenant lands on their namespace", func(t *testing.T) {
		at := startUI(t, "--kubeconfig", acme)
		tab := openTab(t, screens[0])
		logIn(t, tab, at)
		for _, step := range []struct {
			link  string // to follow from the previous page
			shows []string
		}{
			{"", []string{"Overview of tenant-acme", "tenant-acme/reports", "Mode deny", "Allowed classes fast-disk frankfurt"}},
			{`main a[href*="/applications/tenant-acme/deployment.apps/reports"]`, []string{"new Pods would be denied", "Fix:", "1 of 3 Pods is Pending"}},
			{`nav a[href*="/applications"]`, []string{"2 workloads", "tenant-acme/postgres"}},
			{`nav a[href*="/denials"]`, []string{"Current denials", "tenant-acme/reports"}},
			{`nav a[href*="/namespaces"]`, []string{"1 namespace,", "tenant-acme deny frankfurt fast-disk frankfurt"}},
			{`nav a[href*="/classes"]`, []string{"Namespace tenant-acme is in deny mode", "yes, default", "topology.kubernetes.io/region=fra"}},
			{`main a[href*="/classes/frankfurt"]`, []string{"Selector: topology.kubernetes.io/region=fra", "tenant-acme/reports"}},
		} {
			if step.link != "" {
				follow(t, tab, step.link)
			}
			assertShows(t, tab, step.link, step.shows...)
			assertOmits(t, tab, step.link, "forbidden", "tenant-globex", "analytics")
			assertAccessible(t, tab, screens[0], step.link)
		}
	})

	t.Run("a tenant names their namespace", func(t *testing.T) {
		at := startUI(t, "--kubeconfig", analysts)
		tab := openTab(t, screens[2], "status of 403")
		base := logIn(t, tab, at)
		assertShows(t, tab, "/", "Choose a namespace")
		assertAccessible(t, tab, screens[2], "/")
		evaluate[bool](t, tab, `document.querySelector("[name=namespace]").value = "analytics", true`)
		follow(t, tab, "main button")
		assertShows(t, tab, "/", "Overview of analytics", "analytics/crawler", "is missing 2 Pods", "log-shippers")
		assertOmits(t, tab, "/", "forbidden", "amsterdam")
		assertAccessible(t, tab, screens[2], "/")

		kubectl(t, p.ControlPlane.Kubeconfig(), "patch", "deployment", "crawler", "-n", "analytics", "--type=json", "-p", `[{"op":"remove","path":"/spec/template/spec/nodeSelector"}]`)
		harness.Holds(t, "the overview drops the fixed Deployment", func() bool {
			text, err := chromedp.Run(tab, chromedp.Evaluate[string]("document.body.innerText")) // fails while the page reloads itself
			return err == nil && strings.Contains(strings.Join(strings.Fields(text), " "), "· live") && !strings.Contains(text, "analytics/crawler")
		})

		do(t, tab, chromedp.Navigate(base+"/nodes"))
		assertShows(t, tab, "/nodes", "Your permissions do not allow reading nodes.")
		assertOmits(t, tab, "/nodes", "forbidden")
		assertAccessible(t, tab, screens[2], "/nodes")
	})
}
