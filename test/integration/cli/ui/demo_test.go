package ui

import (
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// demoSnapshot runs the demo, checks its overview and returns a snapshot of the resulting cluster.
func demoSnapshot(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "plane")
	defer func() { _ = controlplane.Stop(dir) }() // fails if the demo did not start
	if out, err := exec.CommandContext(t.Context(), "go", "run", "../../../tools/demo", "-dir", dir, "-tour", "long", "up").CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	kubeconfig := filepath.Join(dir, "admin.kubeconfig")
	t.Run("the live overview finds the server", func(t *testing.T) {
		at, tab := startUI(t, "--kubeconfig", kubeconfig), openTab(t, screens[0])
		logIn(t, tab, at)
		assertShows(t, tab, "/", "server OK")
		assertAccessible(t, tab, screens[0], "/")
	})
	return writeSnapshot(t, kubeconfig)
}

// Unlike the fixture, the demo's objects are written by real controllers.
func TestEveryView_DemoSnapshot(t *testing.T) {
	draws.SkipUnlessLong(t, "runs the long tour")
	at, narrow := startUI(t, "--snapshot", demoSnapshot(t)), screens[2]
	tab := openTab(t, narrow)
	base := logIn(t, tab, at)
	for path, want := range map[string]string{
		"/":                         "shop/proxy",
		"/namespaces":               "tenant-acme-lab",
		"/nodes":                    "6 nodes",
		"/nodes?class=dc1&sort=cpu": "3 nodes",
		"/nodes/dc1-a":              "kubelet is posting ready status",
		"/applications":             "TCPBalancer proxy",
		"/applications/shop/web":    "Deployment web",
		"/classes":                  "Nodes of datacenter 1 or 2",
		"/classes/dc1":              "tenant-acme-lab/site",
		"/tenants":                  "every Pod must run on nodes of dc1 or dc2",
		"/denials":                  "shop/proxy ContractBroken",
		"/drain?node=dc1-a":         "A drain-sized one fits on",
		"/drain?class=dc1":          "The maintenance of 3 nodes",
		"/impact?what=class&of=dc1&to=topology.kubernetes.io/zone%3Ddc2":                                                                        "topology.kubernetes.io/zone=dc2",
		"/preview?manifest=" + url.QueryEscape(strings.NewReplacer("region: fra", "zone: dc1", "tenant-acme", "shop").Replace(previewManifest)): "Deployment shop/search can run 3 Pods",
	} {
		do(t, tab, chromedp.Navigate(base+path))
		if text := pageText(t, tab); !strings.Contains(text, want) {
			t.Errorf("%s lacks %q:\n%s", path, want, text)
		}
		assertAccessible(t, tab, narrow, path)
	}
}
