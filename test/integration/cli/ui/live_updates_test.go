package ui

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// openLive opens a page of the fixture on a stand-in API server, and waits until it is live.
func openLive(t *testing.T, path string, expected ...string) (*apiserver.Server, context.Context) {
	t.Helper()
	cluster := apiserver.New(t, fixtureText(t))
	at := startUI(t, "--kubeconfig", cluster.Kubeconfig(t, "")) // started first, so that it stops after the tab closes
	tab := openTab(t, screens[0], expected...)
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+path))
	return cluster, tab
}

func TestLiveUpdates_KeepTheUsersPlace(t *testing.T) {
	cluster, tab := openLive(t, "/applications")
	awaitLive(t, tab, "8 workloads")

	const link = `document.querySelector('a[href$="/deployment.apps/reports"]')`
	fill(t, tab, "[name=search]", "half a wo")
	fill(t, tab, "[name=namespace]", "sandbox")
	evaluate[bool](t, tab, link+`.focus(), getSelection().selectAllChildren(`+link+`.closest("tr").querySelector(".result")), true`)
	selected := evaluate[string](t, tab, "getSelection().toString()")
	if !strings.Contains(selected, "would be denied") {
		t.Fatalf("the selection is %q", selected)
	}
	assertPlace := func(step string) {
		t.Helper()
		got := evaluate[string](t, tab, `[document.activeElement === `+link+`, getSelection(), document.forms[0].search.value, document.forms[0].namespace.value].join("|")`)
		if want := "true|" + selected + "|half a wo|sandbox"; got != want {
			t.Errorf("after %s, the focus, the selection and the fields are %q, want %q", step, got, want)
		}
	}

	cluster.Add(t, []byte(`{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"aaa"}}`))
	cluster.Add(t, []byte(`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"first","namespace":"aaa"},"spec":{"nodeName":"fra1-a","containers":[{"name":"a"}]}}`))
	awaitLive(t, tab, "aaa/first")
	harness.Holds(t, "the picker has the new namespace", func() bool {
		return evaluate[bool](t, tab, `[...document.forms[0].namespace.options].some(option => option.value === "aaa")`)
	})
	assertPlace("a new first row")

	cluster.Remove("/api/v1/namespaces/aaa/pods/first")
	awaitLive(t, tab, "8 workloads")
	assertPlace("its deletion")
}

func TestLiveUpdates_ChangingAgeKeepsTheSelection(t *testing.T) {
	cluster, tab := openLive(t, "/denials")
	cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Event","metadata":{"name":"new.1","namespace":"sandbox"},"type":"Warning","reason":"ClassNotFound",
		"source":{"component":"affinity-webhook"},"involvedObject":{"kind":"Pod","name":"new"},"message":"a text to copy","lastTimestamp":%q}`, time.Now().UTC().Format(time.RFC3339)))
	awaitLive(t, tab, "a text to copy")

	const text = `[...document.querySelectorAll("li p")].find(p => p.textContent === "a text to copy")`
	const age = text + `.closest("li").querySelector("time").textContent`
	evaluate[bool](t, tab, `getSelection().selectAllChildren(`+text+`), true`)
	before := evaluate[string](t, tab, age)
	harness.Holds(t, "the age has changed", func() bool { return evaluate[string](t, tab, age) != before })
	if selected := strings.TrimSpace(evaluate[string](t, tab, "getSelection().toString()")); selected != "a text to copy" {
		t.Errorf("the selection is %q", selected)
	}
}

func TestErrorPage_RefreshesAndKeepsWhatIsTyped(t *testing.T) {
	cluster, tab := openLive(t, "/drain?class=later", "status of 404", "status of 400")
	fill(t, tab, "[name=priority-class]", "half")
	do(t, tab, chromedp.Focus(chromedp.CSS("[name=priority-class]")))

	cluster.Add(t, []byte(`{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"later"},"spec":{"nodeSelector":{"pool":"later"}}}`))
	awaitText(t, tab, "has no nodes")
	cluster.Add(t, []byte(strings.Replace(extraNode, `"labels":{`, `"labels":{"pool":"later",`, 1)))
	awaitLive(t, tab, "All nodes in class later")
	if got := evaluate[string](t, tab, `document.activeElement.name + " " + document.activeElement.value`); got != "priority-class half" {
		t.Errorf("the field with the focus is %q", got)
	}
}

func TestWorkload_StaysOpenWhenAReleaseAdoptsIt(t *testing.T) {
	cp := serveFixture(t).ControlPlane
	at := startUI(t, "--kubeconfig", cp.Kubeconfig())
	tab := openTab(t, screens[0])
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/applications?namespace=analytics"))
	follow(t, tab, `a[href*="/notebook"]`)
	awaitLive(t, tab, "Deployment analytics/notebook")
	assertOmits(t, tab, "the workload", "HelmRelease")

	shell(t, cp, `echo '{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"name":"lab","namespace":"analytics"},
		"spec":{"interval":"1m","chartRef":{"kind":"OCIRepository","name":"lab"}}}' | kubectl create -f -`)
	shell(t, cp, "kubectl label deployment notebook -n analytics helm.toolkit.fluxcd.io/name=lab helm.toolkit.fluxcd.io/namespace=analytics")
	awaitLive(t, tab, "HelmRelease analytics/lab")
	assertOmits(t, tab, "the adopted workload", "deleted")
	do(t, tab, chromedp.Reload())
	awaitLive(t, tab, "HelmRelease analytics/lab")

	shell(t, cp, "kubectl delete deployment notebook -n analytics")
	awaitBanner(t, tab, "deployment.apps/notebook was deleted.")
}

// The test calls the page's own update with edited content.
func TestLiveUpdates_ChangeWhatHasTheFocusInPlace(t *testing.T) {
	tab := openTab(t, screens[0])
	base := logIn(t, tab, startUI(t, "--snapshot", fixtureFile(t)))
	for _, tt := range []struct{ path, focus, old, updated string }{
		{"/", "[data-copy]", "is missing 2 Pods", "is missing 1 Pod"},
		{"/", `article:last-child .node-tiles a`, "cpu 88%", "cpu 99%"},
		{"/preview?object=deployment/postgres&namespace=tenant-acme", ".drawing", `row"><a`, `row">edited <a`},
	} {
		do(t, tab, chromedp.Navigate(base+tt.path))
		got := evaluate[string](t, tab, fmt.Sprintf(`((focused, old, updated) => {
			focused.focus();
			updateView(parse(view.innerHTML.replaceAll(old, updated)));
			return [document.activeElement === focused, view.innerHTML.includes(updated), view.innerHTML.includes(old)].join();
		})(document.querySelector(%q), %q, %q)`, tt.focus, tt.old, tt.updated))
		if got != "true,true,false" {
			t.Errorf("%s, with the focus on %s: it is kept, the new text is shown, the old text is shown: %s", tt.path, tt.focus, got)
		}
	}
}
