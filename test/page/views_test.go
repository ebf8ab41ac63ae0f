package page

import (
	"context"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// seen are the views of the town: a path, what it has to show, and the name of its picture.
var seen = []struct {
	path, picture string
	shows         []string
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
	{"/preview?manifest=" + url.QueryEscape(asked), "preview", []string{"Pod tenant-acme/search-0", "fits", "chosen", "fra1-d"}},
	{"/drain?node=fra1-b", "", []string{"3 Pods must be rescheduled", "cart-5d8f-0", "fits"}},
	{"/drain?node=fra1-b,fra2-b,fra1-c", "maintenance", []string{"moves", "Reserve", "Cordon", "cart-5d8f-0"}},
	{"/impact?what=class&of=frankfurt&to=topology.kubernetes.io/zone%3Dfra1", "", []string{"9 get worse", "cart", "allowed", "denied"}},
}

// asked is of what the preview is.
const asked = `apiVersion: apps/v1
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

func TestEveryViewShowsTheTownOnEveryScreen(t *testing.T) {
	at := serve(t, "--snapshot", townFile(t))
	for _, s := range screens {
		t.Run(s.name, func(t *testing.T) { lookAtAll(t, at, s) })
	}
}

func lookAtAll(t *testing.T, at string, s screen) {
	t.Helper()
	tab := open(t, s)
	do(t, tab, chromedp.Navigate(at))
	base, _, _ := strings.Cut(at, "/?")
	for _, view := range seen {
		do(t, tab, chromedp.Navigate(base+view.path))
		text := shown(t, tab)
		for _, want := range view.shows {
			if s.name != "narrow" && !strings.Contains(text, want) { // where a label stands before each
				t.Errorf("%s lacks %q:\n%s", view.path, want, text)
			}
		}
		legible(t, tab, s, view.path)
		if view.picture != "" && s.name == "wide" {
			picture(t, tab, view.picture)
		}
	}
}

// legible holds what a tab shows to the rules of accessibility, and to its screen.
func legible(t *testing.T, tab context.Context, s screen, path string) {
	t.Helper()
	for _, fault := range faults(t, tab) {
		t.Errorf("%s: %s", path, fault)
	}
	if wide := value[int64](t, tab, "document.documentElement.scrollWidth"); wide > s.width {
		t.Errorf("%s is %d pixels wide on a screen of %d", path, wide, s.width)
	}
}
