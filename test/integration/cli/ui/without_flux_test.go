package ui

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// installWithoutFlux runs the server and all controllers on a cluster that does not serve HelmReleases.
func installWithoutFlux(t *testing.T) *controlplane.ControlPlane {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cp := controlplane.ForTest(t, controlplane.Options{})
	p, err := platform.Prepare(t.Context(), cp, platform.Options{})
	must(err)
	kubectl(t, cp.Kubeconfig(), "delete", "crd", "helmreleases.helm.toolkit.fluxcd.io")
	must(cp.AddNodes(t.Context(), []controlplane.NodeSpec{
		{Name: "dc1-a", Labels: map[string]string{corev1.LabelTopologyZone: "dc1"}},
		{Name: "arm-a", Labels: map[string]string{"pool": "arm"}, Taints: []corev1.Taint{{Key: "arch", Value: "arm64", Effect: corev1.TaintEffectNoSchedule}}},
		{Name: "gpu-a", Labels: map[string]string{"pool": "gpu"}, Taints: []corev1.Taint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}},
			Capacity: corev1.ResourceList{"nvidia.com/gpu": resource.MustParse("4")}},
	}))
	kubectl(t, cp.Kubeconfig(), "apply", "-f", "testdata/without-flux/policy.yaml")
	must(p.Start(t.Context()))
	kubectl(t, cp.Kubeconfig(), "apply", "-f", "testdata/without-flux/workloads.yaml")
	return cp
}

// shell runs a command line as an admin, and returns its standard output and error.
func shell(t *testing.T, cp *controlplane.ControlPlane, line string) string {
	t.Helper()
	path := os.Getenv("PATH")
	for _, name := range []string{"kubectl", "affinityctl"} {
		program, err := controlplane.Binary(name)
		if err != nil {
			t.Fatal(err)
		}
		path = filepath.Dir(program) + ":" + path
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
	cmd.Env = controlplane.Env("PATH="+path, "KUBECONFIG="+cp.Kubeconfig(), "HOME="+t.TempDir())
	out, err := cmd.CombinedOutput()
	if t.Logf("$ %s\n%s", line, out); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

// awaitText waits until live updates have put all fragments on the page.
func awaitText(t *testing.T, tab context.Context, fragments ...string) {
	t.Helper()
	harness.Eventually(t, func() error {
		text := pageText(t, tab)
		for _, want := range fragments {
			if !strings.Contains(text, want) {
				return fmt.Errorf("the page lacks %q:\n%s", want, text)
			}
		}
		return nil
	})
}

// copyCode clicks the first copy button of the page, and returns the content of the clipboard.
func copyCode(t *testing.T, tab context.Context) string {
	t.Helper()
	do(t, tab, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		if _, err := cdp.Call(ctx, target, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true}); err != nil {
			return err
		}
		_, err := cdp.Call(ctx, target, cdpbrowser.SetPermission, cdpbrowser.SetPermissionParams{
			Permission: &cdpbrowser.PermissionDescriptor{Name: "clipboard-read"}, Setting: "granted",
		})
		return err
	}))
	awaitText(t, tab, "Copy")
	shown := evaluate[string](t, tab, `events.close(), document.querySelector(".code code").innerText`) // an update would replace the button
	do(t, tab, chromedp.Click(chromedp.CSS("[data-copy]")))
	harness.Holds(t, "the clipboard has the code", func() bool { return evaluate[string](t, tab, "navigator.clipboard.readText()") == shown })
	return shown
}

// The steps share one cluster, and the later ones change it.
func TestViews_ClusterWithoutFlux(t *testing.T) {
	cp := installWithoutFlux(t)
	at := startUI(t, "--kubeconfig", cp.Kubeconfig())
	tab := openTab(t, screens[0], "status of 400", "status of 404")
	base := logIn(t, tab, at)
	const workloadPage = "/applications/shop/"

	t.Run("every view", func(t *testing.T) {
		for _, view := range []struct {
			path  string
			shows []string
		}{
			{"/applications", []string{"6 workloads with 11 Pods",
				"shop/web Deployment 7 Scheduled new Pods would run Allowed dc1 Helm release storefront",
				"shop/db StatefulSet 2 Scheduled new Pods would run Allowed dc1 Argo CD application orders",
				"shop/train Deployment 1 Scheduled new Pods would run Allowed gpu",
				"shop/backup CronJob 0 NoPods new Pods would run Allowed dc1",
				"shop/legacy Deployment 0 Blocked new Pods would be denied (ContractBroken) Denied dc1",
				"shop/builder Deployment 1 Pending it has Pending Pods (PendingInClass) Allowed arm"}},
			{"/applications?search=storefront", []string{"1 workload with 7 Pods"}},
			{"/", []string{"Problems found: 1 workload would be denied, and 1 workload cannot schedule Pods", "shop/legacy", "shop/builder", "Fix:", "server OK", "gpu-a gpu 25%"}},
			{workloadPage + "Deployment/web", []string{"Deployment shop/web: new Pods would run", "now: 7 Pods are scheduled", "class: dc1"}},
			{workloadPage + "Deployment/legacy", []string{"new Pods would be denied", "now: 2 Pods are missing", "Fix:"}},
			{workloadPage + "Deployment/builder", []string{"arch=arm64:NoSchedule", "Fix:", "1 Pod is Pending"}},
			{"/denials", []string{"Current denials", "Deployment/legacy", "Fix:"}},
			{"/namespaces", []string{"shop deny"}},
			{"/tenants", []string{"No Tenants found"}},
			{"/classes", []string{"dc1 Deny 1 4 9", "gpu Deny 1 1 1"}},
			{"/classes/gpu", []string{"nvidia.com/gpu 1", "Tolerations: gpu", "shop/train"}},
			{"/nodes", []string{"3 nodes", "nvidia.com/gpu 1/4"}},
			{"/nodes/dc1-a", []string{"shop/db StatefulSet dc1 db-0 Allowed db-1 Allowed"}},
			{"/preview?object=deployment/legacy&namespace=shop", []string{"Pod shop/legacy-0, shop/legacy-1: Unsatisfiable", "Fix:"}},
			{"/drain?node=gpu-a", []string{"The drain of gpu-a is blocked", "Pod shop/train-"}},
			{"/impact?what=label&of=gpu-a&to=pool-", []string{"shop/train", "Pods that no longer match their node: train-", "would stay Pending"}},
		} {
			do(t, tab, chromedp.Navigate(base+view.path))
			awaitText(t, tab, view.shows...)
			assertOmits(t, tab, view.path, "Flux", "Release", "releases", "a release", "no release", "Unmanaged")
			assertAccessible(t, tab, screens[0], view.path)
		}
	})

	t.Run("a form keeps its input after an error", func(t *testing.T) {
		for _, form := range []struct{ path, field, value string }{
			{"/preview?", "manifest", "kind: Pod\n  spec: ["}, {"/impact?", "manifest", "kind: Node\n  spec: ["},
			{"/impact?what=class&of=dc1&", "to", "a b=c"}, {"/drain?", "node", "dc1-z"}, {"/nodes?", "selector", "a=(b"},
		} {
			do(t, tab, chromedp.Navigate(base+form.path+form.field+"="+url.QueryEscape(form.value)))
			kept := evaluate[string](t, tab, fmt.Sprintf(`document.querySelector(".stop") && document.querySelector("[name=%s]")?.value || ""`, form.field))
			if kept != form.value {
				t.Errorf("%+v: the field has %q:\n%s", form, kept, pageText(t, tab))
			}
			assertAccessible(t, tab, screens[0], form.path)
		}
	})

	t.Run("the commands agree", func(t *testing.T) {
		for line, want := range map[string]string{
			"affinityctl version":                               "affinity-webhook version",
			"affinityctl classes":                               "dc1 Deny 1 4 9 0 topology.kubernetes.io/zone=dc1",
			"affinityctl workloads":                             "shop deployment/web Helm release storefront dc1 Allowed 7 Scheduled",
			"kubectl delete affinityclass dc1 --dry-run=server": "9 Pods of 2 workloads",
		} {
			if out := shell(t, cp, line); !strings.Contains(out, want) {
				t.Errorf("%s lacks %q", line, want)
			}
		}
	})

	t.Run("a copied fix works", func(t *testing.T) {
		for _, workload := range []string{"Deployment/legacy", "Deployment/builder"} {
			do(t, tab, chromedp.Navigate(base+workloadPage+workload))
			code := copyCode(t, tab)
			if strings.HasPrefix(code, "{") { // a fix that gives up a constraint has only a patch
				code = "kubectl patch -n shop " + workload + " --type=merge -p '" + code + "'"
			}
			shell(t, cp, code)
			if change, isDryRun := strings.CutSuffix(code, " --dry-run=client -o yaml | affinityctl impact -f -"); isDryRun {
				shell(t, cp, change+" && kubectl delete pods -n shop --field-selector status.phase=Pending")
			}
			do(t, tab, chromedp.Navigate(base+workloadPage+workload))
			awaitText(t, tab, "new Pods would run", " scheduled")
		}
	})

	t.Run("a deletion warns, and its command lists the workloads", func(t *testing.T) {
		const list = "affinityctl workloads --class gpu"
		if out := shell(t, cp, "kubectl delete affinityclass gpu"); !strings.Contains(out, "1 Pod of 1 workload") || !strings.Contains(out, list) {
			t.Error("there is no warning")
		}
		if out := shell(t, cp, list); !strings.Contains(out, "deployment/train - gpu Denied") || strings.Contains(out, "deployment/web") {
			t.Error("the list is wrong")
		}
	})

	t.Run("the server logs once that HelmReleases are not served", func(t *testing.T) {
		log, err := os.ReadFile(filepath.Join(cp.Dir(), platform.Server+".log"))
		// A readiness probe that arrives before the first discovery is logged too.
		log = regexp.MustCompile(`.*readiness check failed.*have not synced yet.*`).ReplaceAll(log, nil)
		if lines := regexp.MustCompile(`.*(HelmRelease|helmreleases).*`).FindAll(log, -1); len(lines) != 1 {
			t.Errorf("%q: %v", lines, err)
		}
	})
}
