package ui

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// expectedViews lists the path of each view, and the text that it must show.
var expectedViews = []struct {
	path  string
	shows []string
}{
	{"/", []string{"2 workloads blocked", "13 Pods allowed 1 Pod warned 3 Pods denied", "Deployment analytics/crawler is missing 2 Pods: new Pods would be denied", "Deployment tenant-acme/reports: new Pods would be denied",
		"gpu reserved 1 node, 1 ready", "fra1-d cpu 88%", "webhook NotChecked"}},
	{"/?namespace=analytics", []string{"Overview of analytics", "1 workload blocked 1 Pod allowed", "Allowed classes frankfurt gpu", "Injection yes"}},
	{"/namespaces", []string{"analytics deny frankfurt frankfurt gpu yes log-shippers 1 workload would be denied", "tenant-globex warn amsterdam any except gpu reserved for other namespaces no", "sandbox standard none any except gpu reserved for other namespaces yes"}},
	{"/nodes", []string{"11 nodes", "fra1-a ready fast-disk frankfurt", "cordoned", "dedicated=gpu:NoSchedule", "cpu 16/32", "10.1.0.1"}},
	{"/nodes?class=amsterdam&sort=cpu", []string{"4 nodes", "amsterdam"}},
	{"/nodes/fra1-a", []string{"fra1-a", "tenant-acme/postgres", "postgres-5d8f-0", "kubelet is posting ready status", "topology.kubernetes.io/zone"}},
	{"/applications", []string{"8 workloads with 17 Pods", "tenant-acme/reports Deployment 3 Pending new Pods would be denied", "(FenceBroken) Denied on a node outside the class: 1 Pod frankfurt Report reports",
		"analytics/notebook Deployment 1 Scheduled new Pods may stay Pending (MayStayPending) Allowed gpu"}},
	{"/applications?verdict=Denied", []string{"2 workloads", "reports", "crawler"}},
	{"/applications/tenant-acme/reports", []string{"HelmRelease tenant-acme/reports", "tenant-acme/reports Deployment 3", "Fix:", "reports-5d8f-0", "outside its class", "frankfurt from the default class"}},
	{"/applications/tenant-acme/deployment/reports", []string{"new Pods would be denied (FenceBroken)", "Fix: as an admin", "Or: set the class's selector", "now: 1 of 3 Pods is Pending", "└─ HelmRelease tenant-acme/reports"}},
	{"/applications/analytics/deployment/notebook", []string{"new Pods may stay Pending", "only 2 free", "class: gpu", "notebook-5d8f-0", "injected: nodeSelector pool=gpu"}},
	{"/classes", []string{"Either datacenter in Frankfurt", "topology.kubernetes.io/region=fra", "disk=nvme", "amsterdam Warn 4 2 4", "prefers: disk=ssd (weight 50)",
		"reserved: by taint dedicated=gpu:NoSchedule", "spreads: over topology.kubernetes.io/zone (maxSkew 1, ScheduleAnyway)"}},
	{"/classes/frankfurt", []string{"Nodes: 7", "Selector: topology.kubernetes.io/region=fra", "Overlap: 1 node reserved by class gpu", "tenant-acme-shop/cart"}},
	{"/classes/gpu", []string{"Usable by: 1 (analytics)", "analytics/notebook"}},
	{"/tenants", []string{"tenant-acme-shop deny frankfurt", "frankfurt from tenant-acme", "every Pod must run on nodes of fast-disk or frankfurt"}},
	{"/denials", []string{"Current denials", "tenant-acme/reports FenceBroken Denied", "14 times", "Deployment/reports", "Current warnings", "Resolved denials", "ContractBroken Denied Resolved"}},
	{"/preview?manifest=" + url.QueryEscape(previewManifest), []string{"Deployment tenant-acme/search can run 3 Pods", "3 Pods of Deployment tenant-acme/search would go to", "chosen", "fra1-d"}},
	{"/drain?node=fra1-b", []string{"The other 2 Pods would go to", "A placeholder is", "The drain of fra1-b is blocked: ", "Pod tenant-acme/reports-5d8f-0: its replacement would be denied"}},
	{"/drain?node=fra1-b,fra2-b,fra1-c", []string{"The maintenance of 3 nodes is blocked", "Pod tenant-acme/reports-5d8f-0: its replacement would be denied", "Fix:", "moves", "reserve", "cordon", "cart-5d8f-0"}},
	{"/impact?what=class&of=frankfurt&to=topology.kubernetes.io/zone%3Dfra1", []string{"The change fails the check", "would stay Pending", "cart", "Fix:"}},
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
	for n, view := range expectedViews {
		// An ordinary run shows every view on the wide screen, and every eighth on the others.
		if s.name != "wide" && n%draws.Size(8, 1) != 0 {
			continue
		}
		do(t, tab, chromedp.Navigate(base+view.path))
		if s.name != "narrow" { // narrow screens put a label before each cell
			assertShows(t, tab, view.path, view.shows...)
		}
		assertAccessible(t, tab, s, view.path)
	}
}

// assertShows checks that the visible text of a page contains each of the fragments.
func assertShows(t *testing.T, tab context.Context, page string, fragments ...string) {
	t.Helper()
	text := pageText(t, tab)
	if missing := slices.DeleteFunc(slices.Clone(fragments), func(want string) bool { return strings.Contains(text, want) }); len(missing) > 0 {
		t.Errorf("%s lacks %q:\n%s", page, missing, text)
	}
}

// assertOmits checks that the visible text of a page contains none of the fragments.
func assertOmits(t *testing.T, tab context.Context, page string, fragments ...string) {
	t.Helper()
	text := pageText(t, tab)
	if found := slices.DeleteFunc(slices.Clone(fragments), func(unwanted string) bool { return !strings.Contains(text, unwanted) }); len(found) > 0 {
		t.Errorf("%s shows %q:\n%s", page, found, text)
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

func TestWorkloads_LongAnnotationFitsThePage(t *testing.T) {
	file := filepath.Join(t.TempDir(), "long.yaml")
	long := strings.Repeat("x", 250)
	workload := `
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: long, namespace: analytics, annotations: {affinity.cozystack.io/class: ` + long + `}},
  spec: {template: {spec: {containers: [{name: main, image: example.com/long}]}}}}`
	if err := os.WriteFile(file, []byte(fixtureText(t)+workload), 0o600); err != nil {
		t.Fatal(err)
	}
	at, tab := startUI(t, "--snapshot", file), openTab(t, screens[0])
	base, _, _ := strings.Cut(at, "/?")
	do(t, tab, chromedp.Navigate(at))
	do(t, tab, chromedp.Navigate(base+"/applications"))
	assertShows(t, tab, "the list", long)
	assertAccessible(t, tab, screens[0], "/applications")
}

func TestClasses_URLInADescriptionFitsThePage(t *testing.T) {
	file := filepath.Join(t.TempDir(), "long.yaml")
	description := "https://example.com/" + strings.Repeat("x", 200)
	class := "\n---\n{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: long}, spec: {description: '" + description + "', nodeSelector: {a: b}}}"
	if err := os.WriteFile(file, []byte(fixtureText(t)+class), 0o600); err != nil {
		t.Fatal(err)
	}

	at := startUI(t, "--snapshot", file)
	for _, s := range []screen{screens[0], screens[2]} {
		tab := openTab(t, s)
		base := logIn(t, tab, at)
		for _, path := range []string{"/classes", "/classes?namespace=analytics", "/classes/long"} {
			do(t, tab, chromedp.Navigate(base+path))
			assertShows(t, tab, path, description)
			assertAccessible(t, tab, s, path)
		}
	}
}
