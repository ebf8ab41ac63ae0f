package cmd_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/why"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
)

// Package test/integration/cli/advice follows the fixes on a control plane. These tests cover the advice that must not
// be given, and how findings are grouped.

func checkNamed(t *testing.T, world, name string) status.Check {
	t.Helper()
	report, _ := run(t, "---\n"+world, "--snapshot", "-")
	return report.Checks[slices.IndexFunc(report.Checks, func(c status.Check) bool { return c.Name == name })]
}

func describeFix(reason any, advice advise.Advice) string {
	if advice.Problem == "" || len(advice.Fixes) == 0 {
		return fmt.Sprint(reason, " without advice")
	}
	f := advice.Fixes[0]
	switch text := fmt.Sprint(reason, " ", f.Kind); {
	case strings.HasSuffix(f.Command, "| affinityctl impact -f -"):
		return text + " by dry run"
	case f.Command != "":
		return text + " by command"
	case f.Patch != "":
		return text + " by patch"
	default:
		return text
	}
}

func TestStatus_ChoosesFix(t *testing.T) {
	t.Parallel()
	database, secondPod := clitest.StatefulSet("", "", "", "n2"), clitest.Object("v1", "Pod", "db-1", clitest.OwnedBy("apps/v1", "StatefulSet", "db"), "spec: {nodeName: n2}")
	inject := func(objects ...string) string { return clitest.TwoZones(clitest.Injecting, defaultDC1, objects...) }
	tainted := func(key string, objects ...string) string {
		return strings.Replace(inject(objects...), "labels: {zone: dc1}}", "labels: {zone: dc1}}, spec: {taints: [{key: "+key+", effect: NoSchedule}]}", 1)
	}
	web := func(name, annotations, spec string) string {
		return clitest.Object("apps/v1", "Deployment", name, "annotations: {"+annotations+"}", "spec: {template: {spec: {"+spec+"}}}")
	}
	besideTeam := func(objects ...string) string {
		team := clitest.Class("team", "nodeSelector: {zone: dc1}, exclusive: {taints: [{key: team, effect: NoSchedule}]}")
		return clitest.TwoZones(clitest.DenyingWithoutInjection, "", append(objects, team)...)
	}
	otherPod := clitest.Object("v1", "Pod", "other", "", "spec: {nodeName: n2}")
	lacksToleration := func(name, annotations string) string {
		podInClass := clitest.Object("v1", "Pod", "other", "", "spec: {nodeName: n1, nodeSelector: {zone: dc1}, tolerations: [{key: arm, operator: Exists}]}")
		world := tainted("arm", podInClass, web(name, annotations, "nodeSelector: {zone: dc1}"))
		return strings.Replace(world, clitest.Injecting, clitest.DenyingWithoutInjection, 1) // with injection, the fix would edit the class
	}
	const onSSD, toleratesTeam = "nodeSelector: {disk: ssd}", "tolerations: [{key: team, operator: Exists}]"
	ssdNode := "{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {disk: ssd}}}"
	for name, tt := range map[string]struct {
		world string
		want  []string
	}{
		"one finding for two Pods": {inject(database, secondPod), []string{"OutsideClass Recreate"}}, // it wants only one
		"a restart would not replace the Pods": {inject(strings.Replace(database, "replicas: 1,", "replicas: 2, updateStrategy: {type: OnDelete},", 1), secondPod),
			[]string{"OutsideClass Recreate"}},
		"a restart would leave the Pods Pending": {tainted("arm", database, secondPod),
			[]string{"PendingInClass TolerateInClass by dry run", "OutsideClass TolerateInClass by dry run"}},
		"two workloads with the same cause": {tainted("arm", web("a", "", ""), web("b", "", "")),
			[]string{"PendingInClass TolerateInClass by dry run", "PendingInClass TolerateInClass by dry run"}},
		"a taint that empties the node": {strings.Replace(tainted("maintenance", web("a", "", "")), "NoSchedule", "NoExecute", 1),
			[]string{"PendingInClass AddNodes"}},
		"the taint of an unhealthy node": {tainted("node.kubernetes.io/disk-pressure", web("a", "", "")), []string{"PendingInClass AddNodes"}},
		"the taint of another team's nodes": {tainted("team", web("a", "", ""), clitest.Class("team", "nodeSelector: {zone: dc1}, exclusive: {taints: [{key: team, effect: NoSchedule}]}")),
			[]string{"PendingInClass Correct"}},
		"a selector against the default": {inject(ssdNode, web("a", "", onSSD)), []string{"PendingInClass RemoveConstraint"}},
		"an edit that was tried":         {lacksToleration("a", ""), []string{"MayStayPending AddToleration by command"}},
		"an edit or a grant":             {besideTeam(otherPod, web("a", "", toleratesTeam)), []string{"ClassReserved RemoveToleration by patch"}},
		"the Pods were not read":         {besideTeam(web("a", "", toleratesTeam)), []string{"ClassReserved RemoveToleration"}},
		"an edit that leaves no room":    {besideTeam(otherPod, web("a", "", toleratesTeam+", containers: [{resources: {requests: {cpu: 9000}}}]")), []string{"ClassReserved RemoveToleration"}},
		"Helm would undo a command":      {lacksToleration("a", "meta.helm.sh/release-name: a"), []string{"MayStayPending AddToleration by patch"}},
		"Argo CD would undo a command":   {lacksToleration("a", "argocd.argoproj.io/tracking-id: a"), []string{"MayStayPending AddToleration by patch"}},
		"a name that a shell would run":  {lacksToleration("'a;b'", ""), []string{"MayStayPending AddToleration by patch"}},
		"a quote in the patch": {besideTeam(otherPod, web("a", "", `tolerations: [{key: team, operator: Exists}, {key: "it's", operator: Exists}]`)),
			[]string{"ClassReserved RemoveToleration"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got []string
			for _, f := range checkNamed(t, tt.world, "workloads").Findings {
				if f.Result != status.NotChecked {
					got = append(got, describeFix(f.Reason, f.Advice))
				}
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestStatus_PendingWithoutNodes(t *testing.T) {
	t.Parallel()
	const unschedulable = "{phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: Insufficient cpu}]}"
	pod := clitest.Object("v1", "Pod", "web", "", "spec: {}, status: "+unschedulable)
	world := strings.Join([]string{"", shop("labels: {" + clitest.Denying + "}"), clitest.Class("dc1", inDC1), pod}, "\n---\n")
	code, out, errs := clitest.Invoke(t, world, "status", "--snapshot", "-")
	if code != 0 || !strings.Contains(out, "1 workload cannot schedule Pods") || strings.Contains(out, "No problems found") {
		t.Errorf("exit code %d:\n%s%s", code, out, errs)
	}
}

func TestMistakes_SameInStatusAndWhy(t *testing.T) {
	t.Parallel()
	database := clitest.StatefulSet("", "", "", "n2")
	exemption := func(scope string) string {
		return `{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: e}, spec: {usernames: ["system:serviceaccount:kube-system:statefulset-controller"], reason: r, ` + scope + `}}`
	}
	for name, tt := range map[string]struct{ world, want string }{
		"a misspelled annotation":           {clitest.TwoZones(clitest.Denying, "affinity.cozystack.io/allowed-class: dc1", database), "KeyUnknown CorrectKey"},
		"a label in place of an annotation": {clitest.TwoZones(clitest.Denying+", "+defaultDC1, "", database), "KeyMisplaced CorrectKey"},
		"a misspelled mode":                 {clitest.TwoZones("affinity.cozystack.io/enforced: deny", "", database), "KeyUnknown CorrectKey"},
		"an exemption in all namespaces":    {clitest.TwoZones(clitest.Denying, defaultDC1, database, exemption("")), "ExemptionUnscoped ScopeExemption"},
		"an exemption in one namespace":     {clitest.TwoZones(clitest.Denying, defaultDC1, database, exemption("namespaces: [shop]")), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var inStatus, inWhy string
			for _, f := range checkNamed(t, tt.world, "namespaces").Findings {
				inStatus += describeFix(f.Reason, f.Advice)
			}
			var explained why.Report
			clitest.InvokeJSON(t, "---\n"+tt.world, &explained, "why", "statefulset/db", "-n", "shop", "--snapshot", "-")
			for _, p := range explained.Problems {
				inWhy += describeFix(p.Reason, p.Advice)
			}
			if inStatus != tt.want || inWhy != tt.want {
				t.Errorf("status reports %q and why %q, want %q", inStatus, inWhy, tt.want)
			}
		})
	}
}

func TestText_PrintsFixOncePerWorkload(t *testing.T) {
	t.Parallel()
	const inDC2 = "nodeSelector: {zone: dc2}"
	objects := []string{clitest.StatefulSet("", inDC2, inDC2, "n2"), clitest.Object("v1", "Pod", "db-1", clitest.OwnedBy("apps/v1", "StatefulSet", "db"), "spec: {nodeName: n2, "+inDC2+"}")}
	for _, pod := range []string{"db-0", "db-1"} {
		objects = append(objects, clitest.Object("v1", "Event", pod, "",
			"type: Warning, source: {component: affinity-webhook}, reason: FenceBroken, message: "+pod+", involvedObject: {kind: StatefulSet, name: db}"))
	}
	world := clitest.TwoZones(clitest.Injecting, defaultDC1+", affinity.cozystack.io/allowed-classes: dc1", objects...)
	const want = ` patch: {"spec":{"template":{"spec":{"nodeSelector":{"zone":null}}}}}` + "\n"
	for _, command := range []string{"status", "audit", "denials", "why statefulset/db"} {
		_, out, errs := clitest.Invoke(t, "---\n"+world, append(strings.Fields(command), "-n", "shop", "--snapshot", "-")...)
		if strings.Count(out, want) != 1 {
			t.Errorf("%s does not print the line %q once:\n%s%s", command, want, out, errs)
		}
	}
}
