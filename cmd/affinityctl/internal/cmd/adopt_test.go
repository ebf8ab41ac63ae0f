package cmd_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/adopt"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestAdopt_NextStep(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	cluster := clitest.Serve(t, "testdata/world/adopted.yaml")
	kubeconfig := cluster.Kubeconfig(t, "shop")
	namespace := func(labels string) {
		cluster.Add(t, []byte(`{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"late","labels":{`+labels+`}}}`))
	}
	for _, tt := range []struct {
		name, labels string
		code         int
		want         string
	}{
		{"unsatisfied binary affinity blocks audit mode", "", 1, "First fix what is denied in every mode"},
		{"a missing class blocks the next mode", `"affinity.cozystack.io/enforce":"audit"`, 1, "First fix these releases, whose class is missing or not allowed: late/lost"},
	} {
		namespace(tt.labels)
		code, out, errs := clitest.Invoke(t, "", "adopt", "late", "--kubeconfig", kubeconfig)
		if said := strings.Join(strings.Fields(out), " "); code != tt.code || errs != "" || !strings.Contains(said, tt.want) {
			t.Errorf("%s: exit code %d, stderr %q, want %q in\n%s", tt.name, code, errs, tt.want, out)
		}
	}
	cluster.Add(t, []byte(`{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"empty"}}`))
	if code, out, _ := clitest.Invoke(t, "", "adopt", "ns/empty", "--kubeconfig", kubeconfig); code != 0 || !strings.Contains(out, "Add --apply to set affinity.cozystack.io/enforce=audit") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	for _, args := range [][]string{{"adopt"}, {"adopt", "none"}} {
		if code, _, errs := clitest.Invoke(t, "", append(args, "--kubeconfig", kubeconfig)...); code != 2 || errs == "" {
			t.Errorf("%v: exit code %d, %q", args, code, errs)
		}
	}
}

func TestAdopt_FirstStepRejectsNothing(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	const namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: cdi}}\n---\n"
	for _, tt := range []struct {
		name, world, forbidden string
		want                   string // a part of the text; if it is empty, the next mode must be audit
		code                   int
	}{
		{"nothing", "", "", "", 0},
		{"a release with a missing class", "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: a, namespace: cdi}, spec: {values: {affinityClass: dc9}}}", "", "", 0},
		{"a value that cannot be read", "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: cdi, annotations: {affinity.cozystack.io/binary: '{'}}}", "", "in every mode", 1},
		{"releases that were not read", "", "helmreleases", "in every mode", 1},
		{"exemptions that were not read", "", "affinityexemptions", "list affinityexemptions", 4},
		{"one of its service accounts is exempt", clitest.ExemptedRelease + clitest.ImportersExemption, "", "AffinityExemption importers", 1},
		{"the webhooks exclude the namespace", "{apiVersion: v1, kind: Namespace, metadata: {name: cdi, labels: {cozystack.io/system: 'true'}}}", "", "never governed", 2},
	} {
		cluster := apiserver.New(t, namespace+tt.world)
		cluster.Forbid(tt.forbidden)
		args := []string{"adopt", "cdi", "--kubeconfig", cluster.Kubeconfig(t, "")}
		if tt.want == "" {
			clitest.ExpectJSON(t, "", tt.code, `.next == "audit"`, args...)
			continue
		}

		code, out, errs := clitest.Invoke(t, "", args...)
		if code != tt.code || !strings.Contains(out+errs, tt.want) {
			t.Errorf("%s: exit code %d: %s%s", tt.name, code, out, errs)
		}
	}
}

func TestAdopt_RunningReleases(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	const (
		fixed = `{"apiVersion":"postgresql.cnpg.io/v1","kind":"Cluster","metadata":{"name":"ledger","namespace":"shop","uid":"c-ledger","labels":{"helm.toolkit.fluxcd.io/name":"web"}},
		"spec":{"instances":1,"affinity":{"nodeSelector":{"topology.kubernetes.io/zone":"dc1"}}}}`
		upgraded = `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"name":"web","namespace":"shop","uid":"hr-web","generation":2,
		"labels":{"apps.cozystack.io/affinity-class":"dc1"},"annotations":{"affinity.cozystack.io/class-source":"explicit"}},
		"spec":{"valuesFrom":[{"kind":"ConfigMap","name":"common"}]},"status":{"observedGeneration":1,"conditions":[{"type":"Ready","status":"True"}]}}`

		denied    = `([.conclusions[] | select(.result == "Denied")] | length)`
		awaitsWeb = `.next == "" and .awaited == ["web"]`
	)
	for _, tt := range []struct {
		name   string
		more   []string
		code   int
		report string // a jq expression
		texts  []string
	}{
		{"a class that comes from a ConfigMap", nil, 0, `.next == "audit" and ` + denied + ` == 2`, []string{
			"but in deny mode 2 workloads would be denied", "HelmRelease shop/web: class dc1 not received", "its namespace is not governed",
			"exempt DaemonSet agent", "exempt Cluster ledger", "namespaces: [shop]",
		}},
		{"its operator would now create valid Pods", []string{fixed}, 0, denied + ` == 1`, []string{
			"1 Pods were created from an older template; their replacements will satisfy their class",
		}},
		{"it is derived", []string{clitest.GovernedShop}, 1, `.mode == "audit" and ` + awaitsWeb, []string{"run this again when they are ready: web"}},
		{"its chart is upgraded", []string{clitest.GovernedShop, upgraded}, 1, awaitsWeb, nil},
		{"its upgrade has failed, and its Pods are admitted under the previous class", []string{clitest.GovernedShop, strings.NewReplacer(`"observedGeneration":1`, `"observedGeneration":2`, `"True"`, `"False"`,
			`"explicit"`, `"explicit","affinity.cozystack.io/previous-class":"-"`).Replace(upgraded)}, 1, awaitsWeb, nil},
		{"every violating Pod is exempt", []string{clitest.GovernedShop, strings.Replace(upgraded, `"observedGeneration":1`, `"observedGeneration":2`, 1), clitest.Exemption("agents", clitest.DaemonSetExemptionSpec), clitest.Exemption("databases", clitest.DatabaseExemptionSpec)}, 0, `.next == "warn"`, []string{
			"1 Pods violate their class or the allowed classes and are admitted only if created by a user named in AffinityExemption agents: ours", "enforce=warn",
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out := clitest.InvokeOnRunningShop(t, "adopt shop -o json", tt.more...)
			if err := clitest.CheckJQ(tt.report, out); code != tt.code || err != nil {
				t.Errorf("exit code %d, want %d; %s: %v:\n%s", code, tt.code, tt.report, err, out)
			}

			code, out = clitest.InvokeOnRunningShop(t, "adopt", tt.more...)
			for _, want := range tt.texts {
				if code != tt.code || !strings.Contains(out, want) {
					t.Errorf("exit code %d, want %d and %q in\n%s", code, tt.code, want, out)
				}
			}
		})
	}
}

// The stand-in API server rejects writes, so --apply would fail if it took a step.
func TestAdopt_StopsBeforeStrandingVolume(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	database := clitest.StatefulSet("annotations: {affinity.cozystack.io/class: dc1}", "", clitest.MountsData, "n2")
	for _, tt := range []struct{ name, labels, forbidden string }{
		{"not governed", "", ""},
		{"volumes cannot be read", "", "persistentvolumes"},
		{"in audit mode", "affinity.cozystack.io/enforce: audit", ""},
		{"in deny mode", clitest.Injecting, ""},
	} {
		cluster := clitest.ServeWithStorage(t, clitest.TwoZones(tt.labels, "", database, clitest.VolumeIn("dc2")))
		cluster.Forbid(tt.forbidden)
		var report adopt.Report
		code := clitest.InvokeJSON(t, "", &report, "adopt", "shop", "--inject", "--apply", "--kubeconfig", cluster.Kubeconfig(t, ""))
		if found := report.Audit.ProblemCounts[diagnose.ReasonVolumeOutsideClass] == 1; code != 1 || report.Next != "" || report.InjectNext || found != (tt.forbidden == "") {
			t.Errorf("%s: exit code %d: %+v, %+v", tt.name, code, report, report.Audit)
		}
	}
}

func TestAdopt_StopsBeforeEmptyClass(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	for _, labels := range []string{"", "affinity.cozystack.io/enforce: warn", clitest.Denying, clitest.Injecting} {
		world := clitest.TwoZones(labels, "affinity.cozystack.io/default-class: dc3", clitest.Class("dc3", "nodeSelector: {zone: dc3}"), clitest.StatefulSet("", "", "", "n2"))
		cluster := apiserver.New(t, world)
		args := []string{"adopt", "shop", "--inject", "--kubeconfig", cluster.Kubeconfig(t, "")}
		for _, forbidden := range []string{"", "nodes"} {
			cluster.Forbid(forbidden)
			var stopped, allowed adopt.Report
			code := clitest.InvokeJSON(t, "", &stopped, append(args, "--apply")...)
			if found := stopped.Audit.ProblemCounts[diagnose.ReasonNoNodeInClass] > 0; code != 1 || stopped.Next != "" || stopped.InjectNext || found != (forbidden == "") {
				t.Errorf("labels %q, forbidden %q: exit code %d: %+v", labels, forbidden, code, stopped)
			}
			goOn := append(slices.Clip(args), "--allow-empty-class")
			if forbidden != "" { // without nodes, the restart cannot be predicted
				if code := clitest.InvokeJSON(t, "", &stopped, goOn...); code != 1 || stopped.Audit.ProblemCounts[diagnose.ReasonSchedulingUnknown] != 1 {
					t.Errorf("labels %q, without nodes and --force: exit code %d: %+v", labels, code, stopped.Audit)
				}
				goOn = append(goOn, "--force")
			}
			if code := clitest.InvokeJSON(t, "", &allowed, goOn...); code != 0 || allowed.InjectNext == allowed.Injecting {
				t.Errorf("labels %q, forbidden %q, --allow-empty-class: exit code %d: %+v", labels, forbidden, code, allowed)
			}
		}
	}
}

func TestAdopt_LocalVolumeWithUnreadNodes(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	local := strings.Replace(clitest.VolumeIn("n2"), "key: zone", "key: kubernetes.io/hostname", 1)
	cluster := clitest.ServeWithStorage(t, clitest.TwoZones("", "affinity.cozystack.io/default-class: dc1", clitest.StatefulSet("", "", clitest.MountsData, "n2"), local))
	cluster.Forbid("nodes")
	var report adopt.Report
	code := clitest.InvokeJSON(t, "", &report, "adopt", "shop", "--inject", "--allow-empty-class", "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != 1 || report.Next != "" || report.InjectNext || !strings.Contains(strings.Join(report.Audit.Notes, "\n"), "bound volumes") {
		t.Errorf("exit code %d: %+v, %+v", code, report, report.Audit)
	}
}

func TestAdopt_Inject(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	workload := clitest.StatefulSet("annotations: {affinity.cozystack.io/class: dc1}", "", "", "n2")
	for _, tt := range []struct {
		labels, flag string
		code         int
		want         string
	}{
		{"", "--inject", 0, "set affinity.cozystack.io/enforce=audit and affinity.cozystack.io/inject=true"},
		{"affinity.cozystack.io/enforce: warn", "--inject=false", 1, "With --inject"},
		{"affinity.cozystack.io/enforce: warn", "--inject", 0, "enforce=deny and affinity.cozystack.io/inject=true"},
		{clitest.Denying, "--inject", 0, "set affinity.cozystack.io/inject=true"},
		{clitest.Injecting, "--inject", 0, "restart the workloads"},
	} {
		cluster := apiserver.New(t, clitest.TwoZones(tt.labels, "", workload))
		code, out, errs := clitest.Invoke(t, "", "adopt", "-n", "shop", tt.flag, "--kubeconfig", cluster.Kubeconfig(t, ""))
		if code != tt.code || !strings.Contains(out, tt.want) {
			t.Errorf("%+v: exit code %d: %s%s", tt, code, out, errs)
		}
	}
}

func TestAdopt_UndoInjection(t *testing.T) {
	t.Parallel()
	const pinned = "nodeSelector: {zone: dc1}"
	for _, tt := range []struct {
		labels, template string
		stops, blocked   bool
	}{
		{clitest.Injecting, "", false, true},
		{clitest.Injecting, pinned, true, false},
		{strings.Replace(clitest.Injecting, "deny", "warn", 1), "", true, false},
		{clitest.Denying, "", false, false},
	} {
		cluster := apiserver.New(t, clitest.TwoZones(tt.labels, "affinity.cozystack.io/default-class: dc1", clitest.StatefulSet("", tt.template, pinned, "n1")))
		var report adopt.UndoReport
		code := clitest.InvokeJSON(t, "", &report, "adopt", "shop", "--undo", "--inject", "--kubeconfig", cluster.Kubeconfig(t, ""))
		if report.StopsInjection != tt.stops || (report.Blocking != nil) != tt.blocked || (code == 1) != tt.blocked || report.RemovesLabel || report.Applied {
			t.Errorf("%+v: exit code %d: %+v", tt, code, report)
		}
	}
}

func TestAdopt_StopsBeforeBlockingRecovery(t *testing.T) {
	t.Parallel()
	const hostPath = "spec: {volumes: [{name: cni, hostPath: {path: /etc/cni}}]}"
	for _, tt := range []struct {
		kind, template string
		blocks         bool
	}{
		{"DaemonSet", "spec: {hostNetwork: true}", true},
		{"DaemonSet", hostPath, true},
		{"Deployment", "metadata: {labels: {app.kubernetes.io/name: cert-manager}}, spec: {}", true},
		{"DaemonSet", "spec: {}", false},
		{"Deployment", hostPath, false},
	} {
		workload := clitest.Object("apps/v1", tt.kind, "app", "", "spec: {template: {"+tt.template+"}}")
		for _, mode := range []string{"audit", "warn", "deny"} {
			kubeconfig := apiserver.New(t, clitest.TwoZones("affinity.cozystack.io/enforce: "+mode, "", workload)).Kubeconfig(t, "")
			var report adopt.Report
			code := clitest.InvokeJSON(t, "", &report, "adopt", "shop", "--kubeconfig", kubeconfig)
			warns, stops := report.Audit.ProblemCounts[diagnose.ReasonBlocksRecovery] == 1, code == 1 && report.Next == ""
			if warns != tt.blocks || stops != (tt.blocks && mode == "warn") {
				t.Errorf("%+v in %s mode: adopt warns: %t, and stops: %t", tt, mode, warns, stops)
			}
			if code, out, _ := clitest.Invoke(t, "", "adopt", "shop", "--force", "--kubeconfig", kubeconfig); code != 0 {
				t.Errorf("%+v in %s mode: exit code %d with --force:\n%s", tt, mode, code, out)
			}
			_, out, _ := clitest.Invoke(t, "", "status", "--kubeconfig", kubeconfig)
			if strings.Contains(out, "("+string(diagnose.ReasonBlocksRecovery)+")") != (tt.blocks && mode == "deny") {
				t.Errorf("%+v in %s mode: status prints\n%s", tt, mode, out)
			}
		}
	}
}

func TestAdopt_SetsInjectLabelWhileChartInjects(t *testing.T) {
	t.Parallel()
	inClass, conflicting := clitest.StatefulSet("", "", "", "n1"), clitest.StatefulSet("", inDC2, inDC2, "n2")
	for _, tt := range []struct {
		name, labels, workload string
		setsLabel              bool
		code                   int
	}{
		{"no label", "", inClass, true, 0},
		{"in deny mode", clitest.Denying, inClass, true, 0},
		{"not ready for deny mode", "", conflicting, true, 1},
		{"the label is set", clitest.Injecting, inClass, false, 0},
	} {
		kubeconfig := apiserver.New(t, clitest.TwoZones(tt.labels, defaultDC1, tt.workload)).Kubeconfig(t, "")
		var report adopt.Report
		code := clitest.InvokeJSON(t, "", &report, "adopt", "shop", "--inject", "--kubeconfig", kubeconfig)
		if code != tt.code || !report.Injecting || report.InjectNext != tt.setsLabel {
			t.Errorf("%s: exit code %d: %+v", tt.name, code, report)
		}
	}
}
