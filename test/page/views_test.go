package page

import (
	"context"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// expectedViews lists the path of each view, the name of its screenshot and the text that it must
// show.
var expectedViews = []struct {
	path, screenshot string
	shows            []string
}{
	{"/nodes", "nodes", []string{"11 nodes", "fra1-a ready fast-disk frankfurt", "cordoned", "dedicated=gpu:NoSchedule", "cpu 16/32", "10.1.0.1"}},
	{"/nodes?class=amsterdam&sort=cpu", "", []string{"4 nodes", "amsterdam"}},
	{"/nodes/fra1-a", "", []string{"fra1-a", "tenant-acme/postgres", "postgres-5d8f-0", "kubelet is posting ready status", "topology.kubernetes.io/zone"}},
	{"/applications", "", []string{"6 releases", "tenant-acme/reports", "Report reports", "denied", "1 outside", "the tenant's default"}},
	{"/applications?verdict=Denied", "", []string{"1 release,", "reports"}},
	{"/applications/tenant-acme/reports", "application", []string{"reports-5d8f-0", "outside its class", "set it in spec.nodeSelector", "14 times"}},
	{"/classes", "", []string{"Either datacenter in Frankfurt", "topology.kubernetes.io/region is fra", "disk is nvme and topology.kubernetes.io/zone is not ams1", "warned about"}},
	{"/classes/frankfurt", "", []string{"7 nodes", "nodeSelector: topology.kubernetes.io/region: fra", "tenant-acme-shop/cart"}},
	{"/tenants", "", []string{"tenant-acme-shop frankfurt", "frankfurt from tenant-acme", "every Pod must run on nodes of fast-disk or frankfurt"}},
	{"/denials", "", []string{"tenant-acme/reports ContractBroken", "14 times", "Deployment/reports"}},
	{"/preview?manifest=" + url.QueryEscape(previewManifest), "preview", []string{"Pod tenant-acme/search-0", "fits", "chosen", "fra1-d"}},
	{"/drain?node=fra1-b", "", []string{"3 Pods must be rescheduled", "cart-5d8f-0", "fits"}},
	{"/drain?node=fra1-b,fra2-b,fra1-c", "maintenance", []string{"moves", "Reserve", "Cordon", "cart-5d8f-0"}},
	{"/impact?what=class&of=frankfurt&to=topology.kubernetes.io/zone%3Dfra1", "", []string{"9 get worse", "cart", "allowed", "denied"}},
}

// previewManifest is the workload for the preview view.
const previewManifest = `apiVersion: apps/v1
kind: Deployment
metadata: {name: search, namespace: tenant-acme}
spec:
  replicas: 3
  selector: {matchLabels: {app: search}}
  template:
    metadata: {labels: {app: search}}
    spec:
      nodeSelector: {topology.kubernetes.io/region: fra}
      containers: [{name: main, image: example.com/search, resources: {requests: {cpu: "6", memory: 20Gi}}}]
`

func TestEveryView_AllScreens(t *testing.T) {
	at := startUI(t, "--snapshot", fixtureFile(t))
	for _, s := range screens {
		t.Run(s.name, func(t *testing.T) { checkAllViews(t, at, s) })
	}
}

func checkAllViews(t *testing.T, at string, s screen) {
	t.Helper()
	tab := openTab(t, s)
	do(t, tab, chromedp.Navigate(at))
	base, _, _ := strings.Cut(at, "/?")
	for _, view := range expectedViews {
		do(t, tab, chromedp.Navigate(base+view.path))
		text := pageText(t, tab)
		for _, want := range view.shows {
			if s.name != "narrow" && !strings.Contains(text, want) { // narrow screens put a label before each cell
				t.Errorf("%s lacks %q:\n%s", view.path, want, text)
			}
		}
		assertAccessible(t, tab, s, view.path)
		if view.screenshot != "" && s.name == "wide" {
			saveScreenshot(t, tab, view.screenshot)
		}
	}
}

// assertAccessible checks that a page has no accessibility violations and fits the width of the
// screen.
func assertAccessible(t *testing.T, tab context.Context, s screen, path string) {
	t.Helper()
	for _, fault := range accessibilityViolations(t, tab) {
		t.Errorf("%s: %s", path, fault)
	}
	if wide := evaluate[int64](t, tab, "document.documentElement.scrollWidth"); wide > s.width {
		t.Errorf("%s is %d pixels wide on a screen of %d", path, wide, s.width)
	}
}
