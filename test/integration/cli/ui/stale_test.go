package ui

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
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
		if text := evaluate[string](t, tab, bannerText); !strings.Contains(text, "possibly out of date") || !strings.Contains(text, reason) {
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
	at := startLabelledOnlyUI(t, "--kubeconfig", cp.Kubeconfig())
	open := func(t *testing.T, s screen, path string) context.Context {
		tab := openTab(t, s, "status of 502", "status of 400")
		base, token, _ := strings.Cut(at, "/?")
		do(t, tab, chromedp.Navigate(base+path+"?"+token))
		return tab
	}

	t.Run("the object is deleted", func(t *testing.T) {
		tab := open(t, screens[2], "/classes/amsterdam")
		awaitLive(t, tab, "4 nodes")
		shell(t, cp, "kubectl delete affinityclass amsterdam")
		awaitBanner(t, tab, `"amsterdam" not found`)
		assertAccessible(t, tab, screens[2], "the banner")

		do(t, tab, chromedp.Reload())
		assertShows(t, tab, "the missing class", "This page cannot be shown")
		shell(t, cp, `echo '{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"amsterdam"},"spec":{"nodeSelector":{"disk":"nvme"}}}' | kubectl create -f -`)
		awaitLive(t, tab, "3 nodes")
	})

	t.Run("the connection hangs", func(t *testing.T) {
		tab := open(t, screens[0], "/applications")
		awaitLive(t, tab, "8 workloads")
		objects.Must(t, cp.Pause(controlplane.APIServer))
		awaitBanner(t, tab, "did not answer in time")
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
