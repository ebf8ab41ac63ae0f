package cmd_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

// impactCase is a change, with the values of --fail-on that select it and an optional jq expression
// that must be true of its report.
type impactCase struct{ name, world, change, findings, want string }

// concludes returns a jq expression that is true if a workload in the namespace shop has the result.
func concludes(kind, name string, result diagnose.Result) string {
	return fmt.Sprintf(`any(.conclusions[]; [.object.kind, .object.namespace, .object.name, .result] == [%q, "shop", %q, %q])`, kind, name, result)
}

// mentions returns a jq expression that is true if a string in the report contains the text. It is for facts
// that have no field of their own.
func mentions(text string) string {
	return fmt.Sprintf("any(.. | strings; contains(%q))", text)
}

const (
	movesToDC2  = `any(.changes[]; .before.class == "dc1" and .after.class == "dc2")`
	leavesClass = `any(.changes[]; .before.outside == false and .after.outside)`
)

func runImpactCases(t *testing.T, cases []impactCase) {
	t.Parallel()
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			args := []string{"impact", "-f", "-", "--snapshot", clitest.WriteFile(t, tt.world), "-o", "json"}
			code, out, errs := clitest.Invoke(t, tt.change, args...)
			found := slices.DeleteFunc([]string{"denied", "missing", "outside", "pending", "unknown", "warned", "none"}, func(finding string) bool {
				code, _, _ := clitest.Invoke(t, tt.change, append(args, "--fail-on", finding)...)
				return code == 0
			})
			fails := slices.ContainsFunc(found, func(finding string) bool { return finding != "outside" })
			if strings.Join(found, ",") != tt.findings || (code == 1) != fails {
				t.Errorf("exit code %d and findings %q, want %q:\n%s%s", code, found, tt.findings, out, errs)
			}
			if err := clitest.CheckJQ(cmp.Or(tt.want, "."), out); err != nil {
				t.Errorf("%s: %v:\n%s%s", tt.want, err, out, errs)
			}
		})
	}
}

func appliedDB(metadata, podSpec string) string {
	return "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop, " + metadata + "}, spec: {template: {spec: {" + podSpec + "}}}}"
}

func TestImpact_OmittedFields(t *testing.T) {
	const selector, account = "'f:nodeSelector': {}", "'f:serviceAccountName': {}"
	manager := func(name, operation, fields string) string {
		return fmt.Sprintf("{manager: %s, operation: %s, apiVersion: apps/v1, fieldsType: FieldsV1, fieldsV1: {'f:spec': {'f:template': {'f:spec': {%s}}}}}", name, operation, fields)
	}
	stored := func(managers ...string) string {
		metadata := "managedFields: [" + strings.Join(managers, ", ") + "]"
		return clitest.TwoZones(clitest.DenyingWithoutInjection, defaultDC1, clitest.StatefulSet(metadata, inDC1+", serviceAccountName: a", inDC1, "n1"), serviceAccount("b"))
	}
	omits := appliedDB("", "serviceAccountName: b")
	mutated := clitest.TwoZones(clitest.Injecting, defaultDC1, clitest.StatefulSet("", "", inDC1, "n1"))
	const otherTemplate = "tolerations: [{key: spot, operator: Exists}]"
	runImpactCases(t, []impactCase{
		{"its applier owns it", stored(manager("flux", "Apply", selector+", "+account)), omits, "denied", concludes("StatefulSet", "db", diagnose.ResultDenied)},
		{"Helm 3 owns it", stored(manager("helm", "Update", selector+", "+account)), omits, "denied", ""},
		{"a person has patched it", stored(manager("flux", "Apply", account), manager("kubectl-patch", "Update", selector)), omits, "", ""},
		{"another applier owns it", stored(manager("flux", "Apply", account), manager("operator", "Apply", selector)), omits, "", ""},
		{"either manager may apply", stored(manager("a", "Apply", account), manager("b", "Apply", selector+", "+account)), omits, "unknown", mentions("spec.template.spec.nodeSelector.zone")},
		{"no owners are recorded", stored(), omits, "unknown", mentions("--show-managed-fields")},
		{"the omitted field does not matter", stored(), appliedDB("", inDC1), "", `.summary.worse == 0 and .summary.unknown == 0`},
		{"another webhook adds a conflicting selector", mutated, appliedDB("annotations: {affinity.cozystack.io/class: dc2}", otherTemplate), "denied", `any(.changes[]; .after.reason == "ContractBroken")`},
		{"another webhook chooses the scheduler", clitest.TwoZones(clitest.Injecting, defaultDC1, clitest.StatefulSet("", "", "schedulerName: other", "n1")),
			appliedDB("", otherTemplate), "unknown", mentions("other")},
		{"another webhook adds a suitable selector", mutated, appliedDB("", otherTemplate), "", mentions("assumed to add them again")},
	})
}

func TestImpact_ScaleDown(t *testing.T) {
	const port = "containers: [{name: c, ports: [{containerPort: 80, hostPort: 80}]}]"
	world := clitest.TwoZones(clitest.Injecting, defaultDC1,
		"{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {zone: dc1}}}",
		strings.ReplaceAll(clitest.StatefulSet("", port, port, "n1"), "replicas: 1", "replicas: 2"),
		clitest.Object("v1", "Pod", "db-1", clitest.OwnedBy("apps/v1", "StatefulSet", "db"), "spec: {nodeName: n3, "+port+"}"))
	moveToOneNode := func(replicas string) string {
		moved := appliedDB("annotations: {affinity.cozystack.io/class: dc2}", port)
		return strings.Replace(moved, "{template:", "{replicas: "+replicas+", template:", 1)
	}
	runImpactCases(t, []impactCase{
		{"both Pods move", world, moveToOneNode("2"), "outside,pending", concludes("StatefulSet", "db", diagnose.ResultPending)},
		{"the second Pod is deleted", world, moveToOneNode("1"), "outside", movesToDC2},
	})
}

func TestImpact_OtherKinds(t *testing.T) {
	const (
		quota    = "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: shop}, spec: {hard: {pods: '%d'}}}"
		custom   = "{apiVersion: example.com/v1, kind: Batch, metadata: {name: nightly, namespace: shop, uid: nightly}, spec: {containers: [{name: a}]}}"
		operated = "{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: pg, namespace: shop, uid: pg}, spec: {instances: 1}}"
	)
	world := func(objects ...string) string {
		return clitest.TwoZones(clitest.Injecting, defaultDC1, append(objects, clitest.StatefulSet("", "", "", "n1"))...)
	}
	move := shop("annotations: {affinity.cozystack.io/default-class: dc2}")
	runImpactCases(t, []impactCase{
		{"a harmless move", world(), move, "outside", movesToDC2},
		{"a rejected change", strings.Replace(world(), "{name: dc2},", "{name: dc2}, status: {deliveredReleases: 1},", 1), clitest.Class("dc2", inDC1), "denied", `.rejected | length == 1`},
		{"only a Service", world(), "{apiVersion: v1, kind: Service, metadata: {name: web}}", "", mentions("Service web")},
		{"a changed quota", world(fmt.Sprintf(quota, 9)), fmt.Sprintf(quota, 1), "unknown", mentions("ResourceQuota q can affect placement")},
		{"an unchanged quota", world(fmt.Sprintf(quota, 9)), fmt.Sprintf(quota, 9), "", mentions("skipped")},
		{"a new custom workload", world(), custom, "unknown", mentions("Batch nightly can affect placement")},
		{"an idle custom workload moves", world(custom), move, "outside,unknown", concludes("Batch", "nightly", diagnose.ResultUnknown)},
		{"an idle custom workload is not affected", world(custom), clitest.Class("dc3", inDC2), "", ""},
		{"an idle operator resource moves", world(operated), move, "outside,unknown", concludes("Cluster", "pg", diagnose.ResultUnknown)},
	})
}

func TestImpact_InvalidMergeKey(t *testing.T) {
	t.Parallel()
	snapshot := clitest.WriteFile(t, clitest.TwoZones(clitest.Denying, "", clitest.StatefulSet("", "containers: [{name: a}]", "", "n1")))
	change := appliedDB("", "containers: [{name: {a: b}}, {name: {a: b}}]")
	if code, _, errs := clitest.Invoke(t, change, "impact", "-f", "-", "--snapshot", snapshot); code != 2 || !strings.Contains(errs, "wrong type") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}
