package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
)

func shop(metadata string) string {
	return "{apiVersion: v1, kind: Namespace, metadata: {name: shop, " + metadata + "}}"
}

// outcome summarizes what a change does to an object.
func outcome(c *compare.Change) string {
	text := fmt.Sprint(c.After.Verdict, " ", c.After.Reason, " ", c.After.Class)
	for _, flag := range []struct {
		name string
		set  bool
	}{{"injected", c.After.Injected}, {"outside", c.After.Outside}, {"pending", c.After.Pending != ""}, {"reserved", c.After.Reserved != ""}, {"effect", c.Effect != ""}} {
		if flag.set {
			text += " " + flag.name
		}
	}
	return strings.Join(strings.Fields(text), " ")
}

func TestImpact_Predictions(t *testing.T) {
	t.Parallel()
	var (
		free      = clitest.StatefulSet("", "", "", "n2")
		injected  = clitest.TwoZones(clitest.Injecting, defaultDC1, clitest.StatefulSet("", "", "", "n1"))
		onVolume  = inDC2 + ", " + clitest.MountsData
		member    = clitest.StatefulSet(clitest.InRelease, inDC2, onVolume, "n2")
		annotated = clitest.StatefulSet("annotations: {affinity.cozystack.io/class: dc2}", inDC2, onVolume, "n2")
		exclusive = clitest.Class("dc2", inDC2+", exclusive: {taints: [{key: gpu, effect: NoSchedule}]}")
		tolerant  = "tolerations: [{operator: Exists}]"
	)
	deny := func(objects ...string) string {
		return clitest.TwoZones(clitest.DenyingWithoutInjection, "", objects...)
	}
	release := func(class string) string {
		return "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: app, namespace: shop, annotations: {affinity.cozystack.io/class: " + class + "}}}"
	}
	workload := func(name, fields string) string {
		return "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: " + name + ", namespace: shop, annotations: {affinity.cozystack.io/class: dc1}}, " + fields + "}"
	}
	for _, tt := range []struct {
		name, world, change string
		object, want        string // want is empty if the object must not be listed
		code, rejected      int
	}{
		{"a default class", deny(free), shop("annotations: {" + defaultDC1 + "}"), "db-0", "Denied ContractBroken dc1 outside", 1, 0},
		{"an allow-list", deny(free), shop("annotations: {affinity.cozystack.io/allowed-classes: dc1}"), "db", "Denied FenceBroken", 1, 0},
		{"turning injection on", clitest.TwoZones(clitest.DenyingWithoutInjection, defaultDC1, free), shop("labels: {affinity.cozystack.io/inject: 'true'}"), "db", "Allowed ContractKept dc1 injected", 0, 0},
		{"turning injection off", injected, shop("labels: {affinity.cozystack.io/inject: 'false'}"), "db-0", "Denied ContractBroken dc1", 1, 0},
		{"another default under injection", injected, shop("annotations: {affinity.cozystack.io/default-class: dc2}"), "db-0", "Allowed ContractKept dc2 injected outside", 0, 0},
		{"a release leaves its volume behind", deny(clitest.Release("dc2", "", clitest.Ready), member, clitest.VolumeIn("dc2")), release("dc1"), "db-0", "Allowed ClassChanging dc1 pending", 1, 0},
		{"a release can reach its volume", deny(clitest.Release("dc2", "", clitest.Ready), member, clitest.VolumeIn("dc1, dc2")), release("dc1"), "db-0", "Allowed ClassChanging dc1", 1, 0},
		{"a release names a missing class", deny(clitest.Release("dc2", "", clitest.Ready), member, clitest.VolumeIn("dc2")), release("dc9"), "db-0", "", 1, 1},
		{"a new release", deny(free), strings.Replace(release("dc1"), "metadata:", "spec: {interval: 5m}, metadata:", 1), "app", "Allowed ClassDerived dc1", 1, 0},
		{"a workload changes only its annotation", deny(annotated, clitest.VolumeIn("dc1, dc2")), workload("db", ""), "db-0", "Denied ContractBroken dc1 outside", 1, 0},
		{"a workload changes its template too", deny(annotated, clitest.VolumeIn("dc1, dc2")), workload("db", "spec: {template: {spec: {"+inDC1+"}}}"), "db-0", "Allowed ContractKept dc1", 0, 0},
		{"a workload leaves its volume behind", deny(annotated, clitest.VolumeIn("dc2")), workload("db", "spec: {template: {spec: {"+inDC1+"}}}"), "db-0", "Allowed ContractKept dc1 pending", 1, 0},
		{"a new workload", deny(free), workload("new", "spec: {template: {spec: {}}}"), "new", "Denied ContractBroken dc1", 1, 0},
		{"the selector of an unused class", deny(free), clitest.Class("dc1", inDC2), "db-0", "", 0, 0},
		{"a delivered selector", strings.Replace(deny(free), "{name: dc1},", "{name: dc1}, status: {deliveredReleases: 1},", 1), clitest.Class("dc1", inDC2), "db-0", "", 1, 1},
		{"a selector of other nodes", injected, clitest.Class("dc1", inDC2), "db-0", "Allowed ContractKept dc1 injected outside effect", 0, 0},
		{"a wider selector", injected, clitest.Class("dc1", inAnyZone), "db-0", "Allowed ContractKept dc1 injected effect", 0, 0},
		{"an exclusive class and a toleration", deny(clitest.StatefulSet("", tolerant, tolerant, "n1")), exclusive, "db-0", "Denied ClassReserved", 1, 0},
		{"an exclusive class and a Pod on its node", deny(free), exclusive, "db-0", "NotGoverned NoRelease reserved", 1, 0},
		{"preferred nodes", injected, clitest.Class("dc1", inDC1+", preferredNodeSelectorTerms: [{weight: 1, preference: {matchExpressions: [{key: spot, operator: Exists}]}}]"),
			"db", "Allowed ContractKept dc1 injected effect", 0, 0},
		{"spread", injected, clitest.Class("dc1", inDC1+", topologySpread: [{topologyKey: zone}]"), "db", "Allowed ContractKept dc1 injected effect", 0, 0},
		{"spread over a label that no node has", injected, clitest.Class("dc1", inDC1+", topologySpread: [{topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]"),
			"db", "Allowed ContractKept dc1 injected pending effect", 1, 0},
		{"the last node leaves a class", injected, "{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc2}}}", "db", "Allowed ContractKept dc1 injected pending", 1, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			for _, from := range [][]string{{"--snapshot", clitest.WriteFile(t, tt.world)}, {"--kubeconfig", clitest.ServeWithStorage(t, tt.world).Kubeconfig(t, "")}} {
				var report scan.ImpactReport
				code, got := clitest.InvokeJSON(t, tt.change, &report, append([]string{"impact", "-f", "-"}, from...)...), ""
				for i := range report.Changes {
					if c := &report.Changes[i]; c.Object.Name == tt.object {
						if got = outcome(c); c.Object.Name == "db-0" && c.Workload.Name != "db" {
							t.Errorf("%s: the Pod belongs to %+v, want its StatefulSet", from[0], c.Workload)
						}
					}
				}
				isUnrendered := strings.Contains(tt.change, "HelmRelease") && tt.rejected == 0
				if got != tt.want || code != tt.code || len(report.Rejected) != tt.rejected || (len(report.Notes) > 0) != isUnrendered {
					t.Errorf("%s: got %q and exit code %d, want %q and %d: %+v", from[0], got, code, tt.want, tt.code, report)
				}
			}
		})
	}
}

func TestImpact_ReleaseThatIsNotRendered(t *testing.T) {
	t.Parallel()
	const safe, undetermined = "The change is safe", "For a full answer, pass the output of helm template in its place"
	release := func(fields string) string {
		return strings.Replace(clitest.Release("dc1", "", clitest.Ready), "spec: {", "spec: {"+fields, 1)
	}
	const stored = "interval: 5m, values: {image: {tag: v1}, _scheduling: {affinityClass: dc1}}, "
	snapshot := clitest.WriteFile(t, clitest.TwoZones(clitest.Denying, "", release(stored), clitest.StatefulSet(clitest.InRelease, inDC1, inDC1, "n1")))

	for name, tt := range map[string]struct {
		change string
		code   int
		want   string
	}{
		"nothing changes":    {release(stored), 0, safe},
		"another interval":   {release(strings.Replace(stored, "5m", "1h", 1)), 0, safe},
		"it is suspended":    {release(stored + "suspend: true, "), 0, safe},
		"another image":      {release(strings.Replace(stored, "v1", "v2", 1)), 1, undetermined},
		"another version":    {strings.Replace(release(stored), "chart: app", "chart: app, version: 2.0.0", 1), 1, undetermined},
		"a new postRenderer": {release(stored + "postRenderers: [{kustomize: {images: [{name: a, newTag: v2}]}}], "), 1, undetermined},
	} {
		code, out, errs := clitest.Invoke(t, tt.change, "impact", "-f", "-", "--snapshot", snapshot)
		if code != tt.code || !strings.Contains(out, tt.want) {
			t.Errorf("%s: exit status %d, want %d and %q:\n%s%s", name, code, tt.code, tt.want, out, errs)
		}
	}
}

func TestImpact_ClassChangeOfRelease(t *testing.T) {
	t.Parallel()
	const unknown, moves, fails = "Could not determine", "The change passes with warnings", "The change fails the check"
	release := func(form, class string) string {
		return "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, spec: {values: {affinityClass: " + class + "}}, status: {" + clitest.Ready + "}, " +
			"metadata: {name: app, namespace: shop, uid: app, generation: 2, labels: {apps.cozystack.io/affinity-class: dc1}, " +
			"annotations: {affinity.cozystack.io/class-source: explicit, affinity.cozystack.io/delivery: " + form + "}}}"
	}
	for name, tt := range map[string]struct{ namespace, form, template, want string }{
		"delivered":                 {clitest.DenyingWithoutInjection, "postRenderer", inDC1, unknown},
		"delivered, with injection": {clitest.Injecting, "postRenderer", inDC1, unknown},
		"the chart ignores it":      {clitest.Injecting, "scheduling", "", moves},
		"injected":                  {clitest.Injecting, "pod", "", moves},
		"injected, but pinned":      {clitest.Injecting, "pod", inDC1, fails},
		"set by hand":               {clitest.DenyingWithoutInjection, "none", inDC1, fails},
	} {
		workload := clitest.StatefulSet(clitest.InRelease, tt.template, tt.template, "n1")
		snapshot := clitest.WriteFile(t, clitest.TwoZones(tt.namespace, "", release(tt.form, "dc1"), workload))
		if _, out, errs := clitest.Invoke(t, release(tt.form, "dc2"), "impact", "-f", "-", "--snapshot", snapshot); !strings.HasPrefix(out, tt.want) {
			t.Errorf("%s: want %q:\n%s%s", name, tt.want, out, errs)
		}
	}
}

func TestImpact_InvalidApplication(t *testing.T) {
	t.Parallel()
	snapshot := clitest.WriteFile(t, clitest.TwoZones(clitest.Denying, ""))
	for _, tt := range []struct{ metadata, spec, flag, want string }{
		{"", "{template: {}}", "-A", "has no namespace"},
		{"namespace: other", "{template: {}}", "-n=shop", "is not in namespace shop"},
		{"namespace: shop", "{template: {}}", "--delete", "is not simulated"},
		{"namespace: shop", "{template: {spec: {nodeSelector: [a]}}}", "-A", "document 1, line 1"},
	} {
		change := "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, " + tt.metadata + "}, spec: " + tt.spec + "}"
		if code, _, errs := clitest.Invoke(t, change, "impact", "-f", "-", "--snapshot", snapshot, tt.flag); code != 2 || !strings.Contains(errs, tt.want) {
			t.Errorf("%+v: exit code %d: %s", tt, code, errs)
		}
	}
}

func TestImpact_TenantWithEitherSource(t *testing.T) {
	t.Parallel()
	const tenant = "{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: acme, namespace: tenant-root}, spec: {allowedAffinityClasses: []}}"
	var reports [2]scan.ImpactReport
	for i, source := range []string{"tenants", "helmreleases"} {
		clitest.InvokeJSON(t, tenant, &reports[i], "impact", "-f", "-", "--snapshot", clitest.ShopSnapshot, "--tenant-source", source)
	}
	if reports[0].Summary != reports[1].Summary || reports[1].Summary.Judged == 0 {
		t.Errorf("%+v differs from %+v", reports[0].Summary, reports[1].Summary)
	}
}

func TestImpact_NamesSourceOfReleaseClass(t *testing.T) {
	t.Parallel()
	snapshot := clitest.WriteFile(t, clitest.TwoZones(clitest.Denying, "", clitest.Release("dc1", "", clitest.Ready)))
	_, out, errs := clitest.Invoke(t, shop("annotations: {affinity.cozystack.io/allowed-classes: dc2}"), "impact", "-f", "-", "--snapshot", snapshot)
	if !strings.Contains(out, "(annotation affinity.cozystack.io/class)") || strings.Contains(out, "spec.values") {
		t.Errorf("%s%s", out, errs)
	}
}
