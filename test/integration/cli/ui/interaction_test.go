package ui

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// logIn opens the URL with the access token, and returns the UI's base URL.
func logIn(t *testing.T, tab context.Context, at string) string {
	t.Helper()
	do(t, tab, chromedp.Navigate(at))
	base, _, _ := strings.Cut(at, "/?")
	return base
}

func TestFilter_WaitsForItsButton(t *testing.T) {
	tab := openTab(t, screens[0])
	do(t, tab, chromedp.Navigate(logIn(t, tab, startUI(t, "--snapshot", fixtureFile(t)))+"/nodes"))
	for range 40 { // tab to the class selector
		do(t, tab, chromedp.KeyEvent(kb.Tab))
		if evaluate[string](t, tab, "document.activeElement.name || ''") == "class" {
			break
		}
	}
	evaluate[bool](t, tab, `window.addEventListener("submit", () => { window.submitted = true; }), true`)
	do(t, tab, chromedp.KeyEvent(kb.ArrowDown), chromedp.KeyEvent("f")) // fast-disk
	if evaluate[bool](t, tab, `!!window.submitted || document.activeElement.name !== "class"`) {
		t.Fatal("a key in the list has submitted the form")
	}

	follow(t, tab, "form.filter button")
	if at, text := evaluate[string](t, tab, "location.search"), pageText(t, tab); !strings.Contains(at, "class=fast-disk") || !strings.Contains(text, "2 nodes") {
		t.Errorf("at %s:\n%s", at, text)
	}
}

func TestViews_FindAndOpenWorkloadWithoutRelease(t *testing.T) {
	tab := openTab(t, screens[0])
	logIn(t, tab, startUI(t, "--snapshot", fixtureFile(t)))
	evaluate[bool](t, tab, `document.querySelector("select[name=namespace]").value = "analytics", true`)
	follow(t, tab, "form.filter button")
	follow(t, tab, `nav a[href*="/applications"]`)
	assertShows(t, tab, "the picked namespace", "analytics/crawler", "analytics/notebook")
	assertOmits(t, tab, "the picked namespace", "tenant-acme/reports")
	evaluate[bool](t, tab, `document.querySelector("[name=search]").value = "CRAWL", true`)
	follow(t, tab, "form.filter button")
	assertOmits(t, tab, "the search", "analytics/notebook")
	follow(t, tab, "tbody th a")
	assertShows(t, tab, "the workload", "Deployment analytics/crawler: new Pods would be denied (FenceBroken)", "now: 2 Pods are missing", "Fix:")
	assertOmits(t, tab, "the workload", "notebook")
	follow(t, tab, ".up a")
	assertOmits(t, tab, "the list of the namespace", "tenant-acme/reports")
}

func TestDrain_GroupsProblemsAndOffersOptions(t *testing.T) {
	tab := openTab(t, screens[0])
	base := logIn(t, tab, startUI(t, "--snapshot", fixtureFile(t)))
	do(t, tab, chromedp.Navigate(base+"/drain?node=fra1-a,fra1-b,fra1-c,fra2-a,fra2-b&parallel=4"))
	const group = "Pod tenant-acme/postgres-5d8f-0, tenant-acme/postgres-5d8f-1"
	assertShows(t, tab, "the plan", group, "Pod tenant-acme-shop/cart-5d8f-0")
	assertAccessible(t, tab, screens[0], "the plan")
	follow(t, tab, `a.action[href*="rolling"]`)
	assertShows(t, tab, "the rolling plan", group)
	assertOmits(t, tab, "the rolling plan", "Pod tenant-acme-shop/cart-5d8f-0", "Plan a rolling maintenance")
	if !evaluate[bool](t, tab, `document.querySelector("[name=rolling]").checked`) {
		t.Error("the form does not show the option")
	}
}

func TestViews_WorkWithoutJavaScript(t *testing.T) {
	at := startUI(t, "--snapshot", fixtureFile(t))
	tab := openTab(t, screens[0])
	do(t, tab, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
		return err
	}))
	logIn(t, tab, at)
	if _, err := chromedp.RunResponse(tab, chromedp.Click(chromedp.CSS(`a[href$="/nodes/fra1-b"]`))); err != nil {
		t.Fatal(err)
	}
	text, err := chromedp.Run(tab, chromedp.Text(chromedp.CSS("main")))
	if err != nil || !strings.Contains(text, "checkout-5d8f-3") {
		t.Errorf("%v:\n%s", err, text)
	}
}

const extraNode = `{"apiVersion":"v1","kind":"Node","metadata":{"name":"fra9-z","labels":{"topology.kubernetes.io/region":"fra"}},"status":{"allocatable":{"cpu":"4","memory":"8Gi","pods":"10"}}}`

func TestLiveUpdates_ChangeAndWatchFailure(t *testing.T) {
	cluster := apiserver.New(t, fixtureText(t))
	at := startUI(t, "--kubeconfig", cluster.Kubeconfig(t, "")) // started first, so that it stops after the tab closes
	tab := openTab(t, screens[0])
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/nodes"))
	harness.Holds(t, "the page says that it is live", func() bool { return strings.Contains(pageText(t, tab), "live") })
	before := time.Now()
	cluster.Add(t, []byte(extraNode))
	harness.Holds(t, "the new node is shown", func() bool { return strings.Contains(pageText(t, tab), "fra9-z") })
	t.Logf("a change was seen after %s", time.Since(before).Round(10*time.Millisecond))
	cluster.Forbid("nodes") // first, or the watch could be established again in between
	cluster.CloseClientConnections()
	cluster.Add(t, []byte(strings.ReplaceAll(extraNode, "fra9-z", "fra9-y")))
	harness.Holds(t, "the page says that it may be old, and why", func() bool {
		text := pageText(t, tab)
		return strings.Contains(text, "fra9-z") && (strings.Contains(text, "possibly out of date") || strings.Contains(text, "forbidden"))
	})
}

// A browser allows six connections per host, and keeps previous pages alive in its back/forward
// cache.
func TestLiveUpdates_HiddenPageClosesStream(t *testing.T) {
	at := startUI(t, "--kubeconfig", apiserver.New(t, fixtureText(t)).Kubeconfig(t, ""))
	tab := openTab(t, screens[0])
	base := logIn(t, tab, at)
	evaluate[bool](t, tab, `document.addEventListener("visibilitychange", () => sessionStorage.setItem("closed", events.readyState === EventSource.CLOSED)), true`)
	do(t, tab, chromedp.Navigate(base+"/tenants"))
	harness.Holds(t, "the view before listens no more", func() bool { return evaluate[bool](t, tab, `sessionStorage.getItem("closed") === "true"`) })
}

// With a no-referrer policy, a browser would send "Origin: null" for the UI's own forms.
func TestForm_IsNotRejectedAsCrossOrigin(t *testing.T) {
	at := startUI(t, "--snapshot", fixtureFile(t))
	tab := openTab(t, screens[0])
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/preview"))
	evaluate[bool](t, tab, `document.querySelector("[name=object]").value = "pod/postgres-5d8f-0", document.querySelector("[name=namespace]").value = "tenant-acme", true`)
	if _, err := chromedp.RunResponse(tab, chromedp.Click(chromedp.CSS("form.ask button"))); err != nil {
		t.Fatal(err)
	}
	if text := pageText(t, tab); !strings.Contains(text, "Results by node") {
		t.Error(text)
	}
}
