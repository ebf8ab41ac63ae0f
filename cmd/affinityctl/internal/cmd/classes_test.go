package cmd_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/classes"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestClasses_Golden(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		file string
	}{
		{"list", nil, "classes.txt"},
		{"list as JSON", []string{"-o", "json"}, "classes.json"},
		{"describe", []string{"dc12"}, "class.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"classes", "-f", "testdata/cluster.yaml"}, tt.args...)...)
			if code != 0 || errs != "" {
				t.Errorf("exit code %d, stderr %q", code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

func TestClasses_NamespaceView(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	kubeconfig := cluster.Kubeconfig(t, "shop")
	code, out, errs := clitest.Invoke(t, "", "classes", "-n", "tenant-acme", "--kubeconfig", kubeconfig)
	if code != 0 || errs != "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
	clitest.Golden(t, "classes-tenant.txt", out)
	cluster.Forbid("nodes", "pods", "tenants", "helmreleases")
	code, out, errs = clitest.Invoke(t, "", "classes", "-n", "tenant-acme", "--kubeconfig", kubeconfig)
	if code != 1 || errs != "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
	clitest.Golden(t, "classes-little.txt", out)
	if code, _, _ := clitest.Invoke(t, "", "classes", "--kubeconfig", kubeconfig); code != 1 {
		t.Errorf("all classes: exit code %d", code)
	}
	if code, _, errs := clitest.Invoke(t, "", "classes", "-n", "none", "--kubeconfig", kubeconfig); code != 2 {
		t.Errorf("unknown namespace: exit code %d, %s", code, errs)
	}
}

func TestClasses_ExitCodes(t *testing.T) {
	t.Parallel()
	nowhere := filepath.Join(t.TempDir(), "kubeconfig")
	const cluster = `{"apiVersion":"v1","kind":"Config","clusters":[{"name":"a","cluster":{"server":"https://127.0.0.1:1"}}],` +
		`"contexts":[{"name":"a","context":{"cluster":"a"}}],"current-context":"a"}`
	if err := os.WriteFile(nowhere, []byte(cluster), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name   string
		args   []string
		code   int
		stderr string
	}{
		{"unknown class", []string{"dc9", "-f", "testdata/cluster.yaml"}, 2, `AffinityClass "dc9" not found`},
		{"missing file", []string{"-f", "testdata/none.yaml"}, 2, "none.yaml"},
		{"two names", []string{"a", "b"}, 2, "accepts at most 1 arg"},
		{"missing kubeconfig", []string{"--kubeconfig", "testdata/none"}, 4, "testdata/none"},
		{"a cluster that does not answer", []string{"--kubeconfig", nowhere}, 4, "127.0.0.1:1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, _, errs := clitest.Invoke(t, "", append([]string{"classes"}, tt.args...)...)
			if code != tt.code || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d, stderr %q; want %d and %q", code, errs, tt.code, tt.stderr)
			}
		})
	}
}

func TestClasses_IncompleteFiles(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, "", "classes", "-f", "testdata/classes.yaml")
	for _, note := range []string{"note: the files have no Nodes: ", "note: the files have no HelmReleases: ", "note: the files have no Tenants: "} {
		if code != 1 || errs != "" || !strings.Contains(out, note) {
			t.Errorf("exit code %d, stderr %q, no %q in\n%s", code, errs, note, out)
		}
	}
	all := "{apiVersion: v1, kind: Node, metadata: {name: a}}\n---\n" +
		"{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: a}}\n---\n" +
		"{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: a}}\n"
	if code, out, errs := clitest.Invoke(t, all, "classes", "-f", "-", "-f", "testdata/classes.yaml"); code != 0 || strings.Contains(out, "note: ") || errs != "" {
		t.Errorf("complete files: exit code %d: %s%s", code, out, errs)
	}
}

const reserved = `
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, status: {nodes: {matching: 1, ready: 0}, conditions: [{type: Ready, status: "True"}]},
 spec: {nodeSelector: {zone: dc1}, topologySpread: [{topologyKey: rack}],
  preferredNodeSelectorTerms: [{weight: 80, preference: {matchExpressions: [{key: capacity, operator: In, values: [spot]}]}}]}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu}, spec: {nodeSelector: {gpu: "true"}, exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc1, gpu: "true"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: open, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: late, annotations: {affinity.cozystack.io/allowed-classes: dc1}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tenant-ml, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"},
  annotations: {affinity.cozystack.io/allowed-classes: gpu, affinity.cozystack.io/default-class: gpu}}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: ml, namespace: tenant-root}}
---
{apiVersion: cozystack.io/v1alpha1, kind: NamespaceAffinity, metadata: {name: namespace, namespace: tenant-ml},
 status: {mode: deny, tenant: true, inject: true, restricted: true, allowedClasses: [gpu], defaultClass: gpu}}
`

// An exclusive class is allowed only where a list of allowed classes names it. A tenant gets no RBAC errors.
func TestClasses_ReservePreferSpreadAndEnforcement(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	cluster := apiserver.New(t, reserved)
	var transcript strings.Builder
	run := func(line string) {
		code, out, errs := clitest.Invoke(t, "", append(strings.Fields(line), "--kubeconfig", cluster.Kubeconfig(t, ""))...)
		if code != 0 || errs != "" {
			t.Errorf("%s: exit code %d: %s%s", line, code, out, errs)
		}
		transcript.WriteString("$ " + line + "\n" + out)
	}
	for _, line := range []string{"classes", "classes gpu", "classes -n open", "classes -n late"} {
		run(line)
	}
	cluster.Forbid("nodes", "pods", "tenants", "helmreleases", "namespaces")
	run("classes -n tenant-ml")
	run("classes dc1 -n tenant-ml")
	clitest.Golden(t, "classes-reserved.golden", transcript.String())
}

func TestClasses_CountsWorkloadsWithoutFlux(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	const (
		named = "annotations: {affinity.cozystack.io/class: dc1}"
		owned = "ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: u, controller: true}]"
		pod   = "---\n{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: %s, %s}, spec: {containers: [{name: c}]}}\n"
	)
	objects := reserved + "---\n{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: open, uid: u, " + named + "}, spec: {template: {spec: {containers: [{name: c}]}}}}\n" +
		fmt.Sprintf(pod, "db-0", "open", owned) + fmt.Sprintf(pod, "db-1", "open", owned) + fmt.Sprintf(pod, "classless", "open", "") +
		fmt.Sprintf(pod, "ungoverned", "late", named) + fmt.Sprintf(pod, "defaulted", "tenant-ml", "")
	check := func(want string, args ...string) {
		t.Helper()
		var report classes.Report
		clitest.InvokeJSON(t, objects, &report, append([]string{"classes"}, args...)...)
		var got []string
		for _, c := range report.Classes {
			if u := c.Usage; u != nil {
				got = append(got, fmt.Sprint(len(u.Workloads), u.Pods, u.Incomplete))
			}
		}
		if strings.Join(got, ", ") != want || len(report.Notes) > 0 {
			t.Errorf("%v: got %q, want %q; notes: %q", args, got, want, report.Notes)
		}
	}
	cluster := apiserver.New(t, objects)
	connect := "--kubeconfig=" + cluster.Kubeconfig(t, "")
	for _, from := range []string{"--snapshot=-", connect} {
		check("1 2 false, 1 1 false", from)
		check("1 2 false, 0 0 false", from, "-n", "open")
	}
	cluster.Forbid("statefulsets")
	check("0 0 true, 1 1 true", connect)
	cluster.Forbid("pods")
	check("", connect)
}

func TestClasses_MarksOnlyTheEffectiveDefault(t *testing.T) {
	t.Parallel()
	marked := func(name, created string) string {
		return fmt.Sprintf(`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, spec: {nodeSelector: {zone: dc1}},
  metadata: {name: %s, creationTimestamp: "%s-01-01T00:00:00Z", annotations: {affinity.cozystack.io/is-default-class: "true"}}}`, name, created)
	}
	world := clitest.TwoZones(clitest.Injecting, "", marked("older", "2024"), marked("standard", "2025"))
	for _, from := range [][]string{{"-f", clitest.WriteFile(t, world)}, {"--kubeconfig", apiserver.New(t, world).Kubeconfig(t, "")}} {
		for args, want := range map[string]string{"classes": "standard (default)", "classes standard": "Default:", "classes -o json": `"default": true`} {
			_, out, errs := clitest.Invoke(t, "", append(strings.Fields(args), from...)...)
			if !strings.Contains(out, want) || strings.Count(strings.ToLower(out), "default") != 1 {
				t.Errorf("%s %s: want only %q in\n%s%s", args, from[0], want, out, errs)
			}
		}
	}
}

func TestClasses_NamesThreeWorkloadsUnlessWide(t *testing.T) {
	t.Parallel()
	workloads := []string{"{apiVersion: v1, kind: Pod, metadata: {name: other, namespace: kube-system}}"} // without a Pod, the usage is unknown
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		workloads = append(workloads, clitest.Object("apps/v1", "Deployment", name, "", "spec: {template: {spec: {nodeSelector: {zone: dc1}}}}"))
	}
	snapshot := clitest.TwoZones(clitest.Denying, "affinity.cozystack.io/default-class: dc1", workloads...)

	for format, want := range map[string]string{
		"text": "Workloads:   5 (Deployment shop/a, Deployment shop/b, Deployment shop/c and 2 more)\n",
		"wide": "  workloads: Deployment shop/a, Deployment shop/b, Deployment shop/c, Deployment shop/d, Deployment shop/e\n",
	} {
		if _, out, errs := clitest.Invoke(t, snapshot, "classes", "dc1", "--snapshot", "-", "-o", format); !strings.Contains(out, want) {
			t.Errorf("-o %s lacks %q:\n%s%s", format, want, out, errs)
		}
	}
}
