package cmd_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

// inAnyZone replaces the selector of a class of clitest.TwoZones with one that has both nodes.
const inAnyZone = "nodeSelector: null, nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: Exists}]}]"

func TestImpact_NamesOpenedNodes(t *testing.T) {
	t.Parallel()
	pool := func(zones, namespaces string) string {
		return clitest.Class("pool", "nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: ["+zones+"]}]}], "+
			"exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: ["+namespaces+"]}")
	}
	namespace := func(name string) string {
		return "{apiVersion: v1, kind: Namespace, metadata: {name: " + name + ", labels: {" + clitest.Denying + "}}}"
	}
	node3 := func(taints string) string {
		return "{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {zone: dc3}}, spec: {taints: [" + taints + "]}}"
	}
	const gpuTaint = "{key: gpu, effect: NoSchedule}"
	const allowed = "affinity.cozystack.io/allowed-classes: "
	var (
		both       = pool("dc1, dc2", "ml")
		reserved   = clitest.TwoZones(clitest.Denying, "", both, namespace("ml"), namespace("preview-1"))
		restricted = clitest.TwoZones(clitest.Denying, allowed+"dc1")

		taintedPool  = pool("dc3", "ml") + "\n---\n" + node3(gpuTaint)
		tainted      = clitest.TwoZones(clitest.Denying, "", taintedPool, namespace("ml"))
		twiceTainted = strings.ReplaceAll(tainted, gpuTaint, gpuTaint+", {key: team, effect: NoSchedule}")
	)

	for name, tt := range map[string]struct {
		world, change, flags string
		want                 string // the sentence about the opened nodes, without its start
	}{
		"a narrower reservation":         {reserved, pool("dc1", "ml"), "", "the reserved node n2 of class pool to namespaces preview-1, shop"},
		"a deleted reservation":          {reserved, both, "--delete", "the reserved nodes n1, n2 of class pool to namespaces preview-1, shop"},
		"one namespace":                  {reserved, both, "--delete -n shop", "the reserved nodes n1, n2 of class pool to namespace shop"},
		"a grant":                        {reserved, pool("dc1, dc2", "ml, shop"), "", "the reserved nodes n1, n2 of class pool to namespace shop"},
		"a prefix":                       {reserved, pool("dc1, dc2", "ml, preview-*"), "", "the reserved nodes n1, n2 of class pool to namespaces preview-*, preview-1"},
		"prefixes end at a dash":         {reserved, pool("dc1, dc2", "ml, pre-*, shop-*"), "", "the reserved nodes n1, n2 of class pool to namespaces pre-*, shop-*"},
		"a grant by the allowed classes": {reserved, shop("annotations: {" + allowed + "pool}"), "", "the reserved nodes n1, n2 of class pool to namespace shop"},
		"a relabelled node":              {reserved, "{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: dc3}}}", "", "the reserved node n1 of class pool to namespaces preview-1, shop"},
		"a removed taint":                {tainted, node3(""), "", "the reserved node n3 of class pool to namespace shop"},
		"a taint with a weaker effect":   {tainted, node3("{key: gpu, effect: PreferNoSchedule}"), "", "the reserved node n3 of class pool to namespace shop"},
		"a taint renamed in the class":   {tainted, strings.ReplaceAll(pool("dc3", "ml"), "gpu", "team"), "", "the reserved node n3 of class pool to namespace shop"},
		"a pool without nodes":           {clitest.TwoZones(clitest.Denying, "", pool("dc3", "")), pool("dc3", ""), "--delete", "the reserved nodes of class pool to namespace shop"},
		"a wider allowed class":          {restricted, clitest.Class("dc1", inAnyZone), "", "node n2 to the restricted namespace shop"},
		"another allowed class":          {restricted, shop("annotations: {" + allowed + "'dc1,dc2'}"), "", "node n2 to the restricted namespace shop"},
		"warn mode":                      {restricted, shop("labels: {affinity.cozystack.io/enforce: warn}"), "", "node n2 to the restricted namespace shop"},

		"a revoked grant":                       {world: reserved, change: pool("dc1, dc2", "")},
		"a taint renamed everywhere":            {world: tainted, change: strings.ReplaceAll(taintedPool, "gpu", "team")},
		"one of two taints remains":             {world: twiceTainted, change: node3(gpuTaint)},
		"no taint, but a restricted namespace":  {world: restricted + "\n---\n" + taintedPool, change: node3("")},
		"a second class reserves the nodes":     {world: reserved + "\n---\n" + strings.Replace(both, "pool", "twin", 1), change: both, flags: "--delete"},
		"a grant outside the allowed classes":   {world: restricted + "\n---\n" + pool("dc2", ""), change: pool("dc2", "shop")},
		"an allowed class gains reserved nodes": {world: restricted + "\n---\n" + pool("dc2", ""), change: clitest.Class("dc1", inAnyZone)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var want []string
			if tt.want != "" {
				want = []string{tt.want + ".\n"}
			}

			world := tt.world + "\n---\n" + clitest.StatefulSet("", inDC1, inDC1, "n1")
			for _, from := range [][]string{{"--snapshot", clitest.WriteFile(t, world)}, {"--kubeconfig", clitest.ServeWithStorage(t, world).Kubeconfig(t, "")}} {
				code, out, errs := clitest.Invoke(t, tt.change, append(strings.Fields("impact -f - "+tt.flags), from...)...)
				var got []string
				for line := range strings.Lines(out) {
					if rest, found := strings.CutPrefix(line, "The change opens "); found {
						got = append(got, rest)
					}
				}
				if diff := cmp.Diff(want, got); diff != "" || code > 1 {
					t.Errorf("%s: exit code %d (-want +got):\n%s%s%s", from[0], code, diff, out, errs)
				}
			}
		})
	}
}

func TestImpact_SelectorEditPutsUnreadableWorkloadInDoubt(t *testing.T) {
	t.Parallel()
	custom := clitest.Object("example.com/v1", "Trainer", "idle", "", "spec: {template: {spec: {containers: [{name: app, image: app}]}}}")
	for _, annotation := range []string{defaultDC1, "affinity.cozystack.io/allowed-classes: 'dc1,dc2'"} {
		snapshot := clitest.WriteFile(t, clitest.TwoZones(clitest.Injecting, annotation, custom))
		for spec, want := range map[string]int{inDC2: 1, inDC1 + ", description: first": 0} {
			var report scan.ImpactReport
			clitest.InvokeJSON(t, clitest.Class("dc1", spec), &report, "impact", "-f", "-", "--snapshot", snapshot)
			if report.Summary.Unknown != want {
				t.Errorf("%s, %s: got %+v, want %d unknown", annotation, spec, report, want)
			}
		}
	}
}
