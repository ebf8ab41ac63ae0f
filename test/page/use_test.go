package page

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/cozystack/affinityclass/test/harness"
	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// visit opens the page in a tab, and gives the address of its views.
func visit(t *testing.T, tab context.Context, at string) string {
	t.Helper()
	do(t, tab, chromedp.Navigate(at))
	base, _, _ := strings.Cut(at, "/?")
	return base
}

func TestAFilterIsSetByTheKeyboardAndStandsInTheURL(t *testing.T) {
	tab := open(t, screens[0])
	visit(t, tab, serve(t, "--snapshot", townFile(t)))
	for range 40 { // as far as the first list to choose from
		do(t, tab, chromedp.KeyEvent(kb.Tab))
		if value[string](t, tab, "document.activeElement.name || ''") == "class" {
			break
		}
	}
	if _, err := chromedp.RunResponse(tab, chromedp.KeyEvent("f")); err != nil { // fast-disk
		t.Fatal(err)
	}
	if at, text := value[string](t, tab, "location.search"), shown(t, tab); !strings.Contains(at, "class=fast-disk") || !strings.Contains(text, "2 nodes") {
		t.Errorf("at %s:\n%s", at, text)
	}
}

func TestAllCanBeReadWithoutJavaScript(t *testing.T) {
	at := serve(t, "--snapshot", townFile(t))
	tab := open(t, screens[0])
	do(t, tab, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
		return err
	}))
	visit(t, tab, at)
	if _, err := chromedp.RunResponse(tab, chromedp.Click(chromedp.CSS(`a[href="/nodes/fra1-b"]`))); err != nil {
		t.Fatal(err)
	}
	text, err := chromedp.Run(tab, chromedp.Text(chromedp.CSS("main")))
	if err != nil || !strings.Contains(text, "checkout-5d8f-3") {
		t.Errorf("%v:\n%s", err, text)
	}
}

const another = `{"apiVersion":"v1","kind":"Node","metadata":{"name":"fra9-z","labels":{"topology.kubernetes.io/region":"fra"}},"status":{"allocatable":{"cpu":"4","memory":"8Gi","pods":"10"}}}`

func TestAChangeIsSeenAndALossIsSaid(t *testing.T) {
	cluster := apiserver.New(t, townText(t))
	at := serve(t, "--kubeconfig", cluster.Kubeconfig(t, "")) // first: it ends when nobody looks any more
	tab := open(t, screens[0])
	visit(t, tab, at)
	harness.Holds(t, "the page says that it is live", func() bool { return strings.Contains(shown(t, tab), "live") })
	before := time.Now()
	cluster.Add(t, []byte(another))
	harness.Holds(t, "the new node is shown", func() bool { return strings.Contains(shown(t, tab), "fra9-z") })
	t.Logf("a change was seen after %s", time.Since(before).Round(10*time.Millisecond))
	cluster.CloseClientConnections()
	cluster.Forbid("nodes")
	cluster.Add(t, []byte(strings.ReplaceAll(another, "fra9-z", "fra9-y")))
	harness.Holds(t, "the page says that it may be old, and why", func() bool {
		text := shown(t, tab)
		return strings.Contains(text, "fra9-z") && (strings.Contains(text, "possibly out of date") || strings.Contains(text, "forbidden"))
	})
}

// A browser has six connections to one host, and keeps the views that were left for the way back.
func TestAViewThatIsLeftHoldsNoConnection(t *testing.T) {
	at := serve(t, "--kubeconfig", apiserver.New(t, townText(t)).Kubeconfig(t, ""))
	tab := open(t, screens[0])
	base := visit(t, tab, at)
	value[bool](t, tab, `document.addEventListener("visibilitychange", () => sessionStorage.setItem("closed", events.readyState === EventSource.CLOSED)), true`)
	do(t, tab, chromedp.Navigate(base+"/tenants"))
	harness.Holds(t, "the view before listens no more", func() bool { return value[bool](t, tab, `sessionStorage.getItem("closed") === "true"`) })
}

// Where a page sends no referrer, a browser names no origin of its forms either.
func TestAFormOfThePageIsNotTakenForAnotherSites(t *testing.T) {
	at := serve(t, "--snapshot", townFile(t))
	tab := open(t, screens[0])
	do(t, tab, chromedp.Navigate(visit(t, tab, at)+"/preview"))
	value[bool](t, tab, `document.querySelector("[name=object]").value = "pod/postgres-5d8f-0", document.querySelector("[name=namespace]").value = "tenant-acme", true`)
	if _, err := chromedp.RunResponse(tab, chromedp.Click(chromedp.CSS("form.ask button"))); err != nil {
		t.Fatal(err)
	}
	if text := shown(t, tab); !strings.Contains(text, "Results by node") {
		t.Error(text)
	}
}
