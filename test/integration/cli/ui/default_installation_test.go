package ui

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// make pictures runs this test to take the pictures of the manual.
func TestViews_DefaultInstallation(t *testing.T) {
	cp := startDefaultCluster(t).ControlPlane
	search, err := os.ReadFile("testdata/default-installation/search.yaml")
	objects.Must(t, err)

	window := screens[0]
	window.height = 692                               // the picture of the overview ends below the classes
	at := startUI(t, "--kubeconfig", cp.Kubeconfig()) // started first, so that it stops after the tab closes
	tab := openTab(t, window)
	base := logIn(t, tab, at)
	wholePage := chromedp.FullScreenshot(100)
	for _, view := range []struct {
		picture, path string
		capture       chromedp.Action[[]byte]
		shows         []string
	}{
		{"overview", "/", chromedp.CaptureScreenshot(), []string{"1 workload blocked", "Pods allowed", "denied", "shop/reports", "gpu reserved", "server OK", "outage OK"}},
		{"", "/applications/shop/deployment/reports", nil, []string{"new Pods would be denied", "spec.exclusive.namespaces", "2 Pods are scheduled", "gpu-"}},
		{"", "/drain?node=standard-1,gpu-1&placeholder-namespace=ml", nil, []string{"The maintenance of 2 nodes is blocked", "Pod shop/reports-", "cordon"}},
		{"preview", "/preview?manifest=" + url.QueryEscape(string(search)), wholePage, []string{"Deployment shop/search can run", "would go to"}},
	} {
		do(t, tab, chromedp.Navigate(base+view.path))
		awaitText(t, tab, view.shows...)
		assertOmits(t, tab, view.path, "HelmRelease", "delivery", "PlaceholderDenied")
		assertAccessible(t, tab, window, view.path)
		if view.picture != "" {
			savePicture(t, tab, view.picture, view.capture)
		}
	}
}

// startDefaultCluster returns a cluster in which one workload still runs on nodes that are now reserved for others.
func startDefaultCluster(t *testing.T) *platform.Platform {
	t.Helper()
	cp := controlplane.ForTest(t, controlplane.Options{})
	p, err := platform.Install(t.Context(), cp, platform.Options{})
	objects.Must(t, err)

	var nodes []controlplane.NodeSpec
	for pool, numbers := range map[string][]string{"standard": {"1", "2", "3"}, "spot": {"1", "2"}, "gpu": {"1", "2"}} {
		for _, number := range numbers {
			node := controlplane.NodeSpec{
				Name:     pool + "-" + number,
				Labels:   map[string]string{"pool": pool},
				Capacity: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("16"), corev1.ResourceMemory: resource.MustParse("64Gi")},
			}
			if pool == "gpu" {
				node.Taints = []corev1.Taint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}
				node.Capacity["nvidia.com/gpu"] = resource.MustParse("4")
			}
			nodes = append(nodes, node)
		}
	}
	objects.Must(t, cp.AddNodes(t.Context(), nodes))

	shell(t, cp, "kubectl apply -f testdata/default-installation/policy.yaml")
	shell(t, cp, "kubectl apply -f testdata/default-installation/workloads.yaml")
	shell(t, cp, "kubectl rollout status -f testdata/default-installation/workloads.yaml --timeout=2m")
	shell(t, cp, `kubectl patch affinityclass gpu --type=merge -p '{"spec":{"exclusive":{"namespaces":["ml"]}}}'`)
	return p
}

// savePicture saves a screenshot for the manual if AFFINITYCLASS_PICTURES names a directory.
func savePicture(t *testing.T, tab context.Context, name string, capture chromedp.Action[[]byte]) {
	t.Helper()
	dir := os.Getenv("AFFINITYCLASS_PICTURES")
	if dir == "" {
		return
	}

	image, err := chromedp.Run(tab, capture)
	objects.Must(t, err)
	objects.Must(t, os.WriteFile(filepath.Join(dir, name+".png"), image, 0o644)) // #nosec G306 -- a picture for the manual
}
