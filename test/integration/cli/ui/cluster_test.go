package ui

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

func kubectl(t testing.TB, kubeconfig string, args ...string) []byte {
	t.Helper()
	program, err := controlplane.Binary("kubectl")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, append(args, "--kubeconfig", kubeconfig, "--cache-dir", t.TempDir())...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// writeSnapshot saves the output of kubectl get to a file and returns its path.
func writeSnapshot(t testing.TB, kubeconfig string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dump.json")
	text := kubectl(t, kubeconfig, "get", "affinityclasses,namespaces,tenants,nodes,helmreleases,deployments,replicasets,statefulsets,pods,events", "-A", "-o", "json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// serveFixture creates the fixture's objects on a real API server. No controllers run, so the
// objects do not change.
func serveFixture(t *testing.T) *platform.Platform {
	t.Helper()
	p, err := platform.Prepare(t.Context(), controlplane.ForTest(t, controlplane.Options{Components: controlplane.APIOnly()}), platform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	documents, err := manifest.Read("town", strings.NewReader(fixtureText(t)))
	if err != nil {
		t.Fatal(err)
	}
	uids := map[types.UID]types.UID{}
	for _, d := range documents {
		object := &unstructured.Unstructured{}
		if err := object.UnmarshalJSON(d.JSON); err != nil {
			t.Fatal(err)
		}
		for i := range d.Object.Owners {
			d.Object.Owners[i].UID = uids[d.Object.Owners[i].UID]
		}
		object.SetOwnerReferences(d.Object.Owners)
		status := object.Object["status"]
		harness.Eventually(t, func() error { return p.Client.Create(t.Context(), object) }) // the CRD may not be established yet
		if d.Object.Group == "apps" {                                                       // a create drops the status, so the workload would seem to lack its Pods
			object.Object["status"] = status
			if err := p.Client.Status().Update(t.Context(), object); err != nil {
				t.Fatal(err)
			}
		}
		uids[d.Object.UID] = object.GetUID()
	}
	return p
}

// measureLiveUpdate adds a node while a tab shows /nodes, and returns how long it takes to appear.
func measureLiveUpdate(t testing.TB, tab context.Context, p *platform.Platform) time.Duration {
	t.Helper()
	harness.Holds(t, "the page says that it is live", func() bool { return strings.Contains(pageText(t, tab), "· live") })
	before := time.Now()
	if err := p.Client.Create(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "added"}}); err != nil {
		t.Fatal(err)
	}
	harness.Holds(t, "the new node is shown", func() bool { return evaluate[bool](t, tab, `!!document.querySelector('a[href$="/nodes/added"]')`) })
	return time.Since(before)
}

func TestLiveUpdates_RealCluster(t *testing.T) {
	p := serveFixture(t)
	cp, from := p.ControlPlane, []string{"--kubeconfig", p.ControlPlane.Kubeconfig()}
	at := startUI(t, from...)
	t.Run("the JSON of its dump", func(t *testing.T) {
		dump := writeSnapshot(t, cp.Kubeconfig())
		assertSameJSON(t, startUI(t, "--snapshot", dump), "--snapshot", dump)
	})

	tab := openTab(t, screens[0])
	base := logIn(t, tab, at)
	assertShows(t, tab, "the overview without a server", "Problem", "not installed")
	assertOmits(t, tab, "the overview without a server", "by the verdict", "Blocked now")
	assertAccessible(t, tab, screens[0], "the overview without a server")
	do(t, tab, chromedp.Navigate(base+"/nodes"))
	t.Logf("a change was seen after %s", measureLiveUpdate(t, tab, p).Round(10*time.Millisecond))
	kubectl(t, cp.Kubeconfig(), "delete", "pod", "cart-5d8f-1", "-n", "tenant-acme-shop", "--force")
	kubectl(t, cp.Kubeconfig(), "patch", "pod", "cart-5d8f-2", "-n", "tenant-acme-shop", "--subresource=status", "-p", `{"status":{"phase":"Failed"}}`)
	kubectl(t, cp.Kubeconfig(), "label", "ns", "tenant-acme", "affinity.cozystack.io/enforce=warn", "--overwrite")
	t.Run("the JSON of what it has become", func(t *testing.T) { assertSameJSON(t, at, from...) })

	if err := cp.Kill(controlplane.APIServer); err != nil {
		t.Fatal(err)
	}
	harness.Holds(t, "the page says that it may be old", func() bool { return strings.Contains(pageText(t, tab), "possibly out of date") })
	if err := cp.Restart(t.Context(), controlplane.APIServer); err != nil {
		t.Fatal(err)
	}
	kubectl(t, cp.Kubeconfig(), "delete", "node", "added")
	harness.Holds(t, "the page is live again", func() bool {
		text := pageText(t, tab)
		return strings.Contains(text, "· live") && strings.Contains(text, "11 nodes")
	})
}
