package cmd_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// No autoscaler runs in these tests. Written Events stand in for those of cluster-autoscaler.

const zoneLabel = "topology.kubernetes.io/zone"

// expectReport runs a command on a snapshot of the objects and the namespace shop, and returns its output on one line.
func expectReport(t *testing.T, objects []string, stdin, command string, wantCode int, want string) string {
	t.Helper()
	const shop = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {" + clitest.Injecting + "}}}"
	snapshot := clitest.WriteFile(t, strings.Join(append([]string{shop}, objects...), "\n---\n"))

	code, out, errs := clitest.Invoke(t, stdin, append(strings.Fields(command), "--snapshot", snapshot)...)
	text := strings.Join(strings.Fields(out), " ")
	if code != wantCode || !strings.Contains(text, want) {
		t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", command, code, wantCode, want, out, errs)
	}
	return text
}

func classOfPool(name, pool, spec string) string {
	return clitest.Class(name, "nodeSelector: {karpenter.sh/nodepool: "+pool+"}, "+spec)
}

func readyZonalNode(pool, zone, spec string) string {
	return strings.Replace(zonalNode(pool, zone, spec), "status: {", "status: {conditions: [{type: Ready, status: 'True'}], ", 1)
}

func TestAutoscaler_Impact(t *testing.T) {
	t.Parallel()
	const (
		grows   = "scalesFromZero: true, "
		newKind = "needs a kind of node"
		fails   = "The change fails the check"
		apart   = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: " + zoneLabel + ", labelSelector: {matchLabels: {app: db}}}]}}"
	)
	terms := func(key, values string) string {
		return "nodeSelectorTerms: [{matchExpressions: [{key: " + key + ", operator: In, values: [" + values + "]}]}]"
	}
	withVolume := func(key, value string) string {
		return strings.Join([]string{
			settledSet("db", "1", "volumes: [{name: d, persistentVolumeClaim: {claimName: data}}]", "old-b"),
			clitest.Object("v1", "PersistentVolumeClaim", "data", "annotations: {pv.kubernetes.io/bind-completed: 'yes'}", "spec: {volumeName: pv}, status: {phase: Bound}"),
			"{apiVersion: v1, kind: PersistentVolume, metadata: {name: pv}, spec: {nodeAffinity: {required: {" + terms(key, value) + "}}}}",
		}, "\n---\n")
	}
	move := func(workload string) string {
		set, _, _ := strings.Cut(workload, "\n---\n")
		return strings.Replace(set, "class: old", "class: new", 1)
	}

	common := []string{
		classOfPool("old", "old", grows), zonalNode("old", "a", ""),
		strings.Replace(zonalNode("old", "b", ""), "labels: {", "labels: {example.com/node: b, example.com/zone: b, ", 1),
		"{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}, value: 9}",
	}
	target, growing, fixed := zonalNode("new", "a", ""), classOfPool("new", "new", grows), classOfPool("new", "new", "")
	db, zonalDB := settledSet("db", "1", "", "old-a", "old-a", "old-b", "old-b"), settledSet("db", "1", apart, "old-a", "old-b")
	onZonalDisk, onLocalDisk := withVolume("example.com/zone", "b"), withVolume("example.com/node", "b")
	urgent, batch := settledSet("db", "3", "priorityClassName: urgent, priority: 9", "old-a"), settledSet("batch", "2", "", "new-a")
	threeZones := "topologySpread: [{topologyKey: " + zoneLabel + ", minDomains: 3}], "

	for _, tt := range []struct {
		name    string
		objects []string
		change  string
		code    int
		want    string
	}{
		{"a volume in an empty zone", []string{target, growing, onZonalDisk}, move(onZonalDisk), 1, newKind},
		{"the selector excludes that zone", []string{target, classOfPool("new", "new", grows+terms(zoneLabel, "a")), onZonalDisk}, move(onZonalDisk), 1, fails},
		{"a local volume", []string{target, growing, onLocalDisk}, move(onLocalDisk), 1, fails},
		{"a taint on the present nodes", []string{zonalNode("new", "a", "taints: [{key: t, effect: NoSchedule}]"), growing, db}, move(db), 1, fails},
		{"the last node is being removed", []string{zonalNode("new", "a", "taints: [{key: ToBeDeletedByClusterAutoscaler, effect: NoSchedule}]"), growing, db}, move(db), 1, "may add one"},

		{"an edit takes a needed zone", []string{zonalDB}, classOfPool("old", "old", grows+terms(zoneLabel, "a")), 1, "fix: as an admin, add a node with another topology.kubernetes.io/zone"},
		{"an edit misspells it", []string{zonalDB}, classOfPool("old", "old", grows+terms(zoneLabel, "a, bb")), 1, "keep the selector karpenter.sh/nodepool=old"},
		{"an edit adds a zone", []string{db}, classOfPool("old", "old", grows+threeZones+terms(zoneLabel, "a, b, c")), 1, newKind},
		{"minDomains exceeds the zones", []string{db}, classOfPool("old", "old", grows+threeZones+terms(zoneLabel, "a, b")), 1, fails},
		{"an edit empties a class that lacks a zone", []string{target, classOfPool("new", "new", grows+threeZones), settledSet("db", "1", "", "new-a", "new-a")}, classOfPool("new", "nwe", grows+threeZones), 1, fails},
		{"an edit keeps the nodes of a Pod that is too large", []string{target, growing, pendingInPool("9")}, classOfPool("new", "new", grows+terms(zoneLabel, "a")), 0, "The change is safe"},
		{"a misspelled topology key", []string{db}, classOfPool("old", "old", grows+"topologySpread: [{topologyKey: zoen}]"), 1, fails},

		{"only the victim's class grows", []string{target, growing, urgent, batch}, classOfPool("old", "new", ""), 1, "the effect of the change: 1 workload may lack room"},
		{"only the preemptor's class grows", []string{target, fixed, urgent, batch}, classOfPool("old", "new", grows), 1, "would preempt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			expectReport(t, slices.Concat(common, tt.objects), tt.change, "impact -f -", tt.code, tt.want)

			if onlyLacksRoom := tt.want == newKind || tt.want == "may add one"; onlyLacksRoom {
				expectReport(t, slices.Concat(common, tt.objects), tt.change, "impact -f - --fail-on -capacity", 0, tt.want)
			}
		})
	}
}

func pendingInPool(cpu string) string {
	return `{apiVersion: v1, kind: Pod, metadata: {name: app, namespace: shop, uid: now, annotations: {affinity.cozystack.io/class: new,
    affinity.cozystack.io/injected: '{"classes": ["new"], "nodeSelector": {"karpenter.sh/nodepool": "new"}}'}},
  spec: {nodeSelector: {karpenter.sh/nodepool: new}, containers: [{name: a, resources: {requests: {cpu: ` + cpu + `}}}]},
  status: {phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: no node fits}]}}`
}

func TestAutoscaler_PendingPodFollowsLatestEvent(t *testing.T) {
	t.Parallel()
	event := func(reason string, second int) string {
		return fmt.Sprintf(`{apiVersion: v1, kind: Event, metadata: {name: e%d-%s, namespace: shop}, source: {component: cluster-autoscaler}, type: Normal,
  involvedObject: {apiVersion: v1, kind: Pod, name: app, uid: now}, reason: %s, message: %[3]s, lastTimestamp: '2026-01-01T00:00:0%[1]dZ'}`, second, strings.ToLower(reason), reason)
	}
	const refuses, adds = "NotTriggerScaleUp", "TriggeredScaleUp"
	const nodePool = "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: new}}"
	growing, fixed, pod := classOfPool("new", "new", "scalesFromZero: true"), classOfPool("new", "new", ""), pendingInPool("1")

	for _, tt := range []struct {
		name    string
		objects []string
		code    int
		want    string
	}{
		{"refused", []string{growing, pod, event(refuses, 1)}, 1, refuses},
		{"refused, and too large for every node", []string{growing, readyZonalNode("new", "a", ""), pendingInPool("9"), event(refuses, 1)}, 1, refuses},
		{"refused, though the model finds a node", []string{growing, readyZonalNode("new", "a", ""), pod, event(refuses, 1)}, 1, refuses},
		{"served without the field", []string{fixed, pod, event(adds, 1)}, 0, adds},
		{"served after a refusal", []string{fixed, pod, event(adds, 2), event(refuses, 1)}, 0, adds},
		{"refused in the same second", []string{growing, pod, event(adds, 1), event(refuses, 1)}, 1, refuses},
		{"an earlier Pod was refused", []string{growing, pod, strings.Replace(event(refuses, 1), "uid: now", "uid: earlier", 1)}, 0, "has scalesFromZero"},
		{"Karpenter serves it", []string{fixed, pod, nodePool, event(refuses, 1)}, 0, "NodePool new"},
		{"no Event and no field", []string{fixed, pod}, 1, "set scalesFromZero"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			objects := append(tt.objects, readyZonalNode("old", "a", ""))
			expectReport(t, objects, "", "status -n shop", tt.code, tt.want)
			expectReport(t, objects, "", "why pod/app -n shop", 0, tt.want)
		})
	}
}

func TestAutoscaler_PreviewDoesNotTolerateStartupTaint(t *testing.T) {
	t.Parallel()
	const pool = "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: new}, spec: {template: {spec: {startupTaints: [{key: boot, effect: NoSchedule}]}}}}"
	for key, want := range map[string]bool{"boot": false, "startup-taint.cluster-autoscaler.kubernetes.io/disk": false, "team": true} {
		objects := []string{pool, classOfPool("new", "new", ""), readyZonalNode("new", "a", "taints: [{key: "+key+", effect: NoSchedule}]")}
		if out := expectReport(t, objects, pendingInPool("1"), "preview -f - --explain", 1, key); strings.Contains(out, "tolerate "+key) != want {
			t.Errorf("want the advice to tolerate %s: %t, got %s", key, want, out)
		}
	}
}

func TestAutoscaler_PreviewKnowsTheZonesOfNodes(t *testing.T) {
	t.Parallel()
	objects := []string{"{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: new}}", classOfPool("new", "new", ""), readyZonalNode("old", "a", "")}
	for zone, want := range map[string]bool{"a": true, "typo": false} {
		pod := strings.Replace(pendingInPool("1"), "{nodeSelector: {", "{nodeSelector: {"+zoneLabel+": "+zone+", ", 1)
		if out := expectReport(t, objects, pod, "preview -f -", 1, ""); strings.Contains(out, "NodePool new") != want {
			t.Errorf("zone %s: want the NodePool: %t, got %s", zone, want, out)
		}
	}
}

func TestAutoscaler_SpreadInOneZone(t *testing.T) {
	t.Parallel()
	const (
		warning = "all its Pods are in a"
		onlyA   = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: " + zoneLabel + ", operator: In, values: [a]}]}]}}}"
		strict  = "topologySpreadConstraints: [{topologyKey: " + zoneLabel + ", maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: db}}}], "
	)
	common := []string{classOfPool("web", "web", "topologySpread: [{topologyKey: "+zoneLabel+"}]"), readyZonalNode("web", "a", "")}
	zoneB := readyZonalNode("web", "b", "")

	for _, tt := range []struct {
		name    string
		objects []string
		fix     string // empty if there is no warning
	}{
		{"the other zone is gone", []string{settledSet("db", "1", strict, "web-a", "web-a")}, "add a node in another domain"},
		{"it is back", []string{zoneB, settledSet("db", "1", strict, "web-a", "web-a")}, "restart"},
		{"two zones", []string{zoneB, settledSet("db", "1", strict, "web-a", "web-b")}, ""},
		{"one replica", []string{settledSet("db", "1", strict, "web-a")}, ""},
		{"its author chose the zone", []string{settledSet("db", "1", strict+onlyA, "web-a", "web-a")}, ""},
		{"a preference", []string{settledSet("db", "1", strings.Replace(strict, "DoNotSchedule", "ScheduleAnyway", 1), "web-a", "web-a")}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, command := range []string{"status -n shop", "why statefulset/db -n shop"} {
				if out := expectReport(t, slices.Concat(common, tt.objects), "", command, 0, tt.fix); strings.Contains(out, warning) != (tt.fix != "") {
					t.Errorf("want a warning: %t, got %s", tt.fix != "", out)
				}
			}
		})
	}
}

// The only node has no label for its capacity type, and is in one of the two zones.
func TestAutoscaler_Samples(t *testing.T) {
	t.Parallel()
	node := strings.Replace(readyZonalNode("web", "dc1", ""), "labels: {", "labels: {kubernetes.io/os: linux, ", 1)
	for _, tt := range []struct {
		file, class string
		code        int
		want        string
	}{
		{"spot.yaml", "cheap", 0, "The change is safe"},
		{"zones.yaml", "zones", 1, "cannot satisfy its spread"},
	} {
		sample, err := os.ReadFile("../../config/samples/" + tt.file)
		if err != nil {
			t.Fatal(err)
		}

		web := clitest.Object("apps/v1", "Deployment", "web", "annotations: {affinity.cozystack.io/class: "+tt.class+"}", `spec: {replicas: 2, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {nodeSelector: {kubernetes.io/os: linux}, containers: [{name: a, image: a}]}}}`)
		objects := []string{string(sample), node, classOfPool("web", "web", ""), settledSet("db", "1", "", "web-dc1")}
		expectReport(t, objects, web, "impact -f -", tt.code, tt.want)
	}
}
