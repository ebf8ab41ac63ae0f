package ui

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// bannerDeadline is what the guide promises.
const bannerDeadline = 30 * time.Second

// bannerText is a script that returns the text of the banner, if it is visible without scrolling.
const bannerText = `(banner => !banner.hidden && banner.getBoundingClientRect().bottom <= innerHeight ? banner.textContent : "")(document.getElementById("stale"))`

// awaitBanner waits for a banner with a reason, and fails if it takes longer than the guide promises.
func awaitBanner(t *testing.T, tab context.Context, reason string) {
	t.Helper()
	began := time.Now()
	harness.Eventually(t, func() error {
		if text := evaluate[string](t, tab, bannerText); !strings.Contains(text, reason) {
			return fmt.Errorf("the banner is %q, want %q", text, reason)
		}
		return nil
	})
	if took := time.Since(began); took > bannerDeadline {
		t.Errorf("the banner took %s", took)
	}
	assertOmits(t, tab, "the old page", "· live")
}

// awaitLive waits until the page has no banner, is live and shows a text. The page may reload itself meanwhile.
func awaitLive(t *testing.T, tab context.Context, want string) {
	t.Helper()
	harness.Eventually(t, func() error {
		text, err := chromedp.Run(tab, chromedp.Evaluate[string]("document.body.innerText"))
		text = strings.Join(strings.Fields(text), " ")
		if err != nil || !strings.Contains(text, "· live") || !strings.Contains(text, want) || strings.Contains(text, "out of date") {
			return fmt.Errorf("the page is not live with %q (%v):\n%s", want, err, text)
		}
		return nil
	})
}

func TestOldData_GetsBannerAndRecovers(t *testing.T) {
	cp := serveFixture(t).ControlPlane
	at := startUI(t, "--kubeconfig", cp.Kubeconfig())
	open := func(t *testing.T, s screen, path string) context.Context {
		tab := openTab(t, s, "status of 502", "status of 404")
		base, token, _ := strings.Cut(at, "/?")
		do(t, tab, chromedp.Navigate(base+path+"?"+token))
		return tab
	}

	t.Run("the object is deleted", func(t *testing.T) {
		tab := open(t, screens[2], "/classes/amsterdam")
		awaitLive(t, tab, "Nodes: 4")
		shell(t, cp, "kubectl delete affinityclass amsterdam")
		awaitBanner(t, tab, "AffinityClass amsterdam was deleted.")
		assertOmits(t, tab, "the deleted class", "out of date")
		assertAccessible(t, tab, screens[2], "the banner")

		do(t, tab, chromedp.Reload())
		assertShows(t, tab, "the missing class", "This page cannot be shown")
		shell(t, cp, `echo '{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"amsterdam"},"spec":{"nodeSelector":{"disk":"nvme"}}}' | kubectl create -f -`)
		awaitLive(t, tab, "Nodes: 3")
	})

	t.Run("a prediction for a pasted manifest", func(t *testing.T) {
		tab := open(t, screens[0], "/preview")
		fill(t, tab, "[name=manifest]", previewManifest)
		follow(t, tab, manifestFormButton)
		awaitLive(t, tab, "search can run 3 Pods")

		shell(t, cp, "kubectl cordon -l topology.kubernetes.io/region=fra")
		harness.Holds(t, "the preview has changed", func() bool { return !strings.Contains(pageText(t, tab), "can run 3 Pods") })
		awaitLive(t, tab, "search")
	})

	t.Run("the connection hangs", func(t *testing.T) {
		tab := open(t, screens[0], "/applications")
		awaitLive(t, tab, "8 workloads")
		objects.Must(t, cp.Pause(controlplane.APIServer))
		awaitBanner(t, tab, "possibly out of date: the API server did not answer in time")
		assertOmits(t, tab, "the banner", "https://")
		assertAccessible(t, tab, screens[0], "the banner")
		objects.Must(t, cp.Resume(controlplane.APIServer))
		awaitLive(t, tab, "8 workloads")
	})

	t.Run("the page is loaded in an outage", func(t *testing.T) {
		objects.Must(t, cp.Kill(controlplane.APIServer))
		tab := open(t, screens[0], "/nodes")
		assertShows(t, tab, "the outage", "no connection to the cluster")
		objects.Must(t, cp.Restart(t.Context(), controlplane.APIServer))
		awaitLive(t, tab, "11 nodes")

		shell(t, cp, "kubectl delete node ams1-d")
		awaitLive(t, tab, "10 nodes")
	})
}

func TestOldData_DeadAdmissionServerOnAQuietCluster(t *testing.T) {
	p := serveFixture(t)
	objects.Must(t, p.Start(t.Context()))
	at := startUI(t, "--kubeconfig", p.ControlPlane.Kubeconfig())
	tab := openTab(t, screens[0])
	logIn(t, tab, at)

	const healthy = "holds its Lease"
	showsHealthy := func() bool { return strings.Contains(evaluate[string](t, tab, "document.body.textContent"), healthy) }
	harness.Holds(t, "the server is shown as healthy", showsHealthy)

	// No object changes: the Lease only expires.
	objects.Must(t, p.ControlPlane.Pause(platform.Server))
	harness.Holds(t, "the server is no longer shown as healthy", func() bool { return !showsHealthy() })
	objects.Must(t, p.ControlPlane.Resume(platform.Server))
	awaitLive(t, tab, "no Deployment")
}

func TestOldData_DeadUI(t *testing.T) {
	at, pid := startUIProcess(t, "--kubeconfig", apiserver.New(t, fixtureText(t)).Kubeconfig(t, ""))
	t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGCONT) }) // it may have ended
	tab := openTab(t, screens[0], "ERR_")
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/drain?node=fra1-b"))
	awaitLive(t, tab, "fra1-b")

	objects.Must(t, syscall.Kill(pid, syscall.SIGSTOP))
	awaitBanner(t, tab, "possibly out of date")
	objects.Must(t, syscall.Kill(pid, syscall.SIGCONT))
	awaitLive(t, tab, "fra1-b")

	objects.Must(t, syscall.Kill(pid, syscall.SIGINT))
	awaitBanner(t, tab, "possibly out of date: affinityctl is not responding")
}

func TestOldData_RestartedUI(t *testing.T) {
	kubeconfig := apiserver.New(t, fixtureText(t)).Kubeconfig(t, "")
	at, pid := startUIProcess(t, "--kubeconfig", kubeconfig)
	printed, err := url.Parse(at)
	objects.Must(t, err)
	tab := openTab(t, screens[0], "ERR_", "status of 401")
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/nodes"))
	awaitLive(t, tab, "11 nodes")

	objects.Must(t, syscall.Kill(pid, syscall.SIGINT))
	awaitBanner(t, tab, "affinityctl is not responding")
	startUI(t, "--kubeconfig", kubeconfig, "--port", printed.Port())
	awaitBanner(t, tab, "Open the URL that affinityctl ui printed")
}

// The stream has its heartbeats, and nothing fails, so only the page's own clock can notice.
func TestOldData_RefreshThatDoesNotFinish(t *testing.T) {
	cluster := apiserver.New(t, fixtureText(t))
	at := startUI(t, "--kubeconfig", cluster.Kubeconfig(t, ""), "--request-timeout=5m")
	tab := openTab(t, screens[0])
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/nodes"))
	awaitLive(t, tab, "11 nodes")

	released, release := context.WithCancel(t.Context())
	defer release()
	cluster.Before(func(*http.Request) { <-released.Done() })
	awaitText(t, tab, "possibly out of date: its refresh has not finished yet")
	release()
	awaitLive(t, tab, "11 nodes")
}

func TestForbiddenPage_RecoversWithThePermission(t *testing.T) {
	cluster := apiserver.New(t, fixtureText(t))
	cluster.Refuse(func(path string) *apierrors.StatusError {
		if path == "/api/v1/nodes" {
			return apierrors.NewForbidden(corev1.Resource("nodes"), "", errors.New("not yet"))
		}
		return nil
	})
	at := startUI(t, "--kubeconfig", cluster.Kubeconfig(t, ""))
	tab := openTab(t, screens[0], "status of 403")
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/nodes"))
	assertShows(t, tab, "/nodes", "This page needs more permissions")

	cluster.Refuse(func(string) *apierrors.StatusError { return nil })
	awaitLive(t, tab, "11 nodes")
}

func TestFilter_MatchesTheListAfterBack(t *testing.T) {
	tab := openTab(t, screens[0])
	do(t, tab, chromedp.Navigate(logIn(t, tab, startUI(t, "--snapshot", fixtureFile(t)))+"/nodes"))
	fill(t, tab, "[name=class]", "fast-disk")
	follow(t, tab, "form.filter button")
	assertShows(t, tab, "the filtered list", "2 nodes")

	evaluate[bool](t, tab, "history.back(), true")
	harness.Holds(t, "the filter and the list show all nodes", func() bool {
		const matches = `document.readyState === "complete" && document.body.innerText.includes("11 nodes") && !document.querySelector("[name=class]").value`
		ok, err := chromedp.Run(tab, chromedp.Evaluate[bool](matches)) // fails while the page loads
		return err == nil && ok
	})
}

func TestImpact_FormMatchesTheResultAfterBack(t *testing.T) {
	tab := openTab(t, screens[0])
	do(t, tab, chromedp.Navigate(logIn(t, tab, startUI(t, "--snapshot", fixtureFile(t)))+"/impact?what=label&of=fra1-a&to=rack%3Dr1"))
	for field, value := range map[string]string{"what": "mode", "of": "analytics", "to": "warn"} {
		fill(t, tab, "[name="+field+"]", value)
	}
	follow(t, tab, shortFormButton)
	assertShows(t, tab, "the second change", "setting namespace analytics to warn mode")

	evaluate[bool](t, tab, "history.back(), true")
	harness.Holds(t, "the form and the result show the first change", func() bool {
		// A browser restores the fields after pageshow, so the script waits for the timers that are due by then.
		const matches = `document.readyState === "complete" && new Promise(done => setTimeout(done)).then(() =>
			document.body.innerText.includes("labelling node fra1-a") &&
			["what", "of", "to"].map(name => document.forms[0].elements[name].value).join(" ") === "label fra1-a rack=r1")`
		ok, err := chromedp.Run(tab, chromedp.Evaluate[bool](matches, chromedp.EvalAwaitPromise)) // fails while the page loads
		return err == nil && ok
	})
}
