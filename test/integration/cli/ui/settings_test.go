package ui

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

func TestSettings_ChangeWhileTheUIRuns(t *testing.T) {
	p := startDefaultCluster(t)
	kubeconfig := p.ControlPlane.Kubeconfig()
	at := startUI(t, "--kubeconfig", kubeconfig)
	tab := openTab(t, screens[0])
	base := logIn(t, tab, at)

	do(t, tab, chromedp.Navigate(base+"/classes/gpu"))
	assertShows(t, tab, "the reserved class", "Usable by: 3 (affinity-system, kube-system, ml)")
	do(t, tab, chromedp.Navigate(base+"/namespaces"))
	assertShows(t, tab, "/namespaces", "shop standard standard any except gpu", "ml standard standard any yes")

	// The Pods of shop/reports run on nodes that are now reserved for ml, so the server would deny their replacements.
	const workload, denied, warned = "/applications/shop/deployment/reports", "would be denied", "mode: warn"
	do(t, tab, chromedp.Navigate(base+"/drain?node=gpu-1"))
	awaitLive(t, tab, denied)
	do(t, tab, chromedp.Navigate(base+workload))
	awaitLive(t, tab, denied)

	lenient := platform.Options{}
	lenient.Values = []string{"platformNamespaces.mode=warn", "reservedNodes.mode=warn"}
	objects.Must(t, p.Upgrade(t.Context(), lenient))
	awaitLive(t, tab, warned)
	for _, path := range []string{workload, "/applications", "/drain?node=gpu-1", "/drain?node=gpu-1,standard-1", "/preview?object=deployment/reports&namespace=shop"} {
		do(t, tab, chromedp.Navigate(base+path))
		awaitText(t, tab, "shop/reports")
		harness.Holds(t, path+" uses the new settings", func() bool { return !strings.Contains(pageText(t, tab), denied) })
	}

	// The deletion changes no object that the page watches. Like the command, the page then assumes the chart's defaults.
	do(t, tab, chromedp.Navigate(base+workload))
	awaitLive(t, tab, warned)
	objects.Must(t, p.ControlPlane.Terminate(platform.Server))
	shell(t, p.ControlPlane, "kubectl delete configmap -n kube-public affinity-webhook-settings")
	awaitLive(t, tab, denied)
}
