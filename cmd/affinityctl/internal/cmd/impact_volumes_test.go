package cmd_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	storagev1 "k8s.io/api/storage/v1"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// poolCase is a report on the namespace shop. Its default class old has the node old-a, and the class new has no node.
type poolCase struct {
	name    string
	objects []string
	change  string // for impact; without one, the command is status
	code    int
	want    string
}

func zonalClass(name, pool, spec string) string {
	return clitest.Class(name, "nodeSelector: {karpenter.sh/nodepool: "+pool+"}, "+spec)
}

func shopWithDefault(class string) string {
	return "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {" + clitest.Injecting + "}, annotations: {affinity.cozystack.io/default-class: " + class + "}}}"
}

// world returns the objects of the case. A later object replaces an earlier one of the same kind and name.
func (c poolCase) world() string {
	objects := []string{
		shopWithDefault("old"), zonalClass("old", "old", ""), zonalClass("new", "new", ""), zonalNode("old", "a", ""),
		clitest.Object("v1", "Pod", "done", "", "status: {phase: Succeeded}"), // without any, the Pods of a snapshot count as unread
	}
	for _, object := range c.objects {
		isReplaced := func(other string) bool { return kindAndName.FindString(other) == kindAndName.FindString(object) }
		objects = append(slices.DeleteFunc(objects, isReplaced), object)
	}
	return strings.ReplaceAll("---\n"+strings.Join(objects, "\n---\n"), "allocatable:", `conditions: [{type: Ready, status: "True"}], allocatable:`)
}

var kindAndName = regexp.MustCompile(`(?s)kind: .*?name: [\w.-]+`)

// check runs the case on a snapshot and, for impact, on an API server. With forbidden resources, it uses only the latter.
func (c poolCase) check(t *testing.T, forbidden ...string) {
	t.Helper()
	world := c.world()

	command := []string{"status"}
	var sources []string
	if forbidden == nil {
		sources = append(sources, "--snapshot="+clitest.WriteFile(t, world))
	}
	if c.change != "" {
		command = []string{"impact", "-f", "-"}
		cluster := clitest.ServeWithStorage(t, "")
		for kind, resource := range map[string]string{"CSINode": "csinodes", "CSIDriver": "csidrivers", "VolumeAttachment": "volumeattachments", "StorageClass": "storageclasses"} {
			cluster.Serve(chains.Kind{GroupVersionKind: storagev1.SchemeGroupVersion.WithKind(kind), Resource: resource, ClusterScoped: true})
		}
		clitest.AddAll(t, cluster, world)
		cluster.Forbid(forbidden...)
		sources = append(sources, "--kubeconfig="+cluster.Kubeconfig(t, ""))
	}

	for _, from := range sources {
		code, out, errs := clitest.Invoke(t, "---\n"+c.change, append(command, from)...)
		if code != c.code || !strings.Contains(strings.Join(strings.Fields(out), " "), c.want) {
			t.Errorf("%s: exit status %d, want %d and %q:\n%s%s", from, code, c.code, c.want, out, errs)
		}
	}
}

func runPoolCases(t *testing.T, cases []poolCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.check(t)
		})
	}
}

// onlyMoves is the headline of a harmless move.
const onlyMoves = "The change passes with warnings: 1 workload must restart to move."

// diskClaim returns a claim that is bound to a volume of the driver disk.example.com. zone is empty for any zone.
func diskClaim(name, metadata, zone string) string {
	var affinity string
	if zone != "" {
		affinity = "nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [" + zone + "]}]}]}}"
	}
	return fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: shop, name: %s, %s}, spec: {volumeName: %[1]s}, status: {phase: Bound}}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: %[1]s}, spec: {csi: {driver: disk.example.com, volumeHandle: %[1]s}, %[3]s}}`, name, metadata, affinity)
}

func csiNode(name, driver string) string {
	return "{apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: " + name + "}, spec: {drivers: [{name: " + driver + ".example.com}]}}"
}

func TestImpact_MissingCSIDriver(t *testing.T) {
	t.Parallel()
	const (
		mounts = "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]"
		fails  = "cannot be mounted on any node that it can use (node new-a lacks the CSI driver disk.example.com)"
	)
	with := func(objects ...string) []string {
		return append([]string{
			zonalNode("new", "a", ""), csiNode("old-a", "disk"), csiNode("new-a", "other"), diskClaim("data", "", ""),
			"{apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: disk.example.com}}",
			"{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: data}}",
		}, objects...)
	}
	db, move := settledSet("db", "1", mounts, "old-a"), zonalClass("old", "new", "")
	inline := settledSet("db", "1", "volumes: [{name: v, csi: {driver: disk.example.com}}]", "old-a")
	idle := clitest.Object("batch/v1", "CronJob", "backup", "", "spec: {jobTemplate: {spec: {template: {spec: {containers: [{name: a}], "+mounts+"}}}}}")
	second := []string{db, zonalNode("new", "b", ""), csiNode("new-b", "disk")}
	mixed := []string{zonalNode("new", "b", ""), csiNode("new-b", "disk")}
	const mayLack = "it may get a node on which its volume cannot be mounted: node new-a lacks"
	scaled := func(replicas int) string {
		return clitest.Object("apps/v1", "Deployment", "web", "", fmt.Sprintf("spec: {replicas: %d, template: {spec: {containers: [{name: a}], %s}}}", replicas, mounts))
	}
	const notOld = "nodeSelectorTerms: [{matchExpressions: [{key: karpenter.sh/nodepool, operator: NotIn, values: [old]}]}]"
	everywhere := clitest.Class("old", "nodeSelectorTerms: [{matchExpressions: [{key: karpenter.sh/nodepool, operator: Exists}]}]")
	opensOldB := zonalClass("old", "old", "tolerations: [{key: t}]")
	checked := "{apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: disk.example.com}, spec: {preventPodSchedulingIfMissing: true}}"
	tainted := zonalNode("old", "b", "taints: [{key: t, effect: NoSchedule}]")

	small := func(zone string) string {
		return regexp.MustCompile(`cpu: [^,]+`).ReplaceAllString(zonalNode("new", zone, ""), "cpu: 100m")
	}
	needing := func(spec string) string { return settledSet("db", "1", mounts+", "+spec, "old-a") }
	const onCache = "{requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {role: cache}}}]}"
	cache := func(node string) string {
		return clitest.Object("v1", "Pod", "cache", "labels: {role: cache}", "spec: {nodeName: "+node+", nodeSelector: {karpenter.sh/nodepool: new}, containers: [{name: a}]}, status: {phase: Running}")
	}

	runPoolCases(t, []poolCase{
		{"the node with the driver is too small", with(append(second, small("b"))...), move, 1, fails},
		{"the scheduler does not check an inline volume", with(inline, checked), move, 1, fails},
		{"only another Pod keeps it off the node", with(append(mixed, needing("affinity: {podAntiAffinity: "+onCache+"}"), cache("new-a"))...), move, 1, mayLack},
		{"the node without the driver is too small", with(append(second, small("a"))...), move, 0, onlyMoves},
		{"its Pod affinity rules out the node", with(append(mixed, needing("affinity: {podAffinity: "+onCache+"}"), cache("new-b"))...), move, 0, "The change passes"},

		{"the pool lacks it", with(db), move, 1, fails},
		{"the pool grows", with(db), zonalClass("old", "new", "scalesFromZero: true"), 1, fails},
		{"the pool grows and is full", with(db, settledSet("big", "4", "", "new-a")), zonalClass("old", "new", "scalesFromZero: true"), 1, fails},
		{"an inline volume", with(inline), move, 1, fails},
		{"an idle workload", with(idle), move, 1, fails},
		{"status before the restart", with(db, move), "", 1, fails},
		{"one of two nodes lacks it", with(second...), move, 1, "it may get a node on which its volume cannot be mounted"},
		{"the other node is outside the zone", with(append(second, diskClaim("data", "", "a"))...), move, 1, fails},
		{"a toleration opens such a node", with(db, tainted, csiNode("old-b", "other")), opensOldB, 1, "node old-b lacks"},
		{"a CronJob gains such a node", with(append(mixed, idle)...), move, 1, mayLack},
		{"a Deployment without replicas gains one", with(append(mixed, scaled(0))...), move, 1, mayLack},
		{"a Deployment starts", with(append(mixed, move, scaled(0))...), scaled(1), 1, mayLack},
		{"an idle workload leaves a node that works", with(append(mixed, idle, everywhere)...), clitest.Class("old", notOld), 1, mayLack},
		{"a new workload", with(append(mixed, move)...), idle, 1, mayLack},
		{"an idle workload gains a second one", with(idle, tainted, csiNode("old-b", "other"), zonalNode("old", "c", ""), csiNode("old-c", "other")), opensOldB, 1, "node old-b lacks"},

		{"the pool has it", with(db, csiNode("new-a", "disk")), move, 0, onlyMoves},
		{"the present node lacks it too", with(db, csiNode("old-a", "other")), move, 0, onlyMoves},
		{"the scheduler avoids the node", with(append(second, checked)...), move, 0, onlyMoves},
		{"the node has no CSINode", with(db, zonalNode("third", "a", "")), zonalClass("old", "third", ""), 0, onlyMoves},
		{"the node loses its taint", with(db, tainted, csiNode("old-b", "other")), zonalNode("old", "b", "taints: []"), 0, "The change is safe"},
		{"a node of an idle workload is cordoned", with(append(mixed, idle, everywhere)...), zonalNode("old", "a", "unschedulable: true"), 0, "The change is safe"},
		{"an idle workload had the risk", with(append(mixed, move, idle)...), zonalClass("old", "new", "tolerations: [{key: t}]"), 0, "The change is safe"},
		{"an idle workload gets a new image", with(append(mixed, move, idle)...), strings.Replace(idle, "{name: a}", "{name: a, image: b}", 1), 0, "The change is safe"},
		{"the scheduler keeps an idle workload off the node", with(append(mixed, idle, checked)...), move, 0, "The change is safe"},
		{"the volume keeps an idle workload off the node", with(append(mixed, idle, diskClaim("data", "", "b"))...), move, 0, "The change is safe"},
		{"the risk is not new", with(db, zonalNode("old", "b", ""), csiNode("old-b", "other")), zonalNode("old", "c", ""), 0, "The change is safe"},
	})
	poolCase{objects: with(db), change: move, code: 1, want: "(not read: CSINode)"}.check(t, "csinodes")
}

func TestImpact_UnmountedClaims(t *testing.T) {
	t.Parallel()
	const (
		safe  = "The change is safe"
		warns = "PersistentVolumeClaim shop/home is not mounted now"
		onlyA = "nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}]"
		grows = "scalesFromZero: true, "
	)
	home, zoneB, target := diskClaim("home", "", "b"), zonalNode("old", "b", ""), zonalNode("new", "a", "")
	narrow := zonalClass("old", "old", onlyA)
	owner := clitest.Object("apps/v1", "StatefulSet", "db", "annotations: {affinity.cozystack.io/class: new}",
		"spec: {replicas: 0, volumeClaimTemplates: [{metadata: {name: data}}], template: {spec: {containers: [{name: a}]}}}")
	noDefault := "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {" + clitest.Injecting + "}}}"
	clusterDefault := strings.Replace(zonalClass("new", "new", ""), "name: new", `name: new, annotations: {affinity.cozystack.io/is-default-class: "true"}`, 1)

	runPoolCases(t, []poolCase{
		{"the class loses a zone", []string{zoneB, home}, narrow, 0, warns},
		{"another default", []string{zoneB, home, target}, shopWithDefault("new"), 0, warns},
		{"a first default", []string{noDefault, zoneB, home, target}, shopWithDefault("new"), 0, warns},
		{"no injection", []string{strings.Replace(shopWithDefault("old"), clitest.Injecting, clitest.Denying, 1), zoneB, home}, narrow, 0, warns},
		{"a taint", []string{zoneB, home}, zonalNode("old", "b", "taints: [{key: t, effect: NoSchedule}]"), 0, warns},
		{"the lost zone is scaled to zero", []string{zonalClass("old", "old", grows), home}, zonalClass("old", "old", grows+onlyA), 0, warns},
		{"a missing driver", []string{diskClaim("home", "", ""), target, csiNode("old-a", "disk"), csiNode("new-a", "other")}, shopWithDefault("new"), 0, warns},
		{"one warning for all", []string{zoneB, home, diskClaim("near", "", "a"), diskClaim("work", "", "b")}, narrow, 0, "The same holds for PersistentVolumeClaim shop/work."},

		{"the zone stays", []string{zoneB, diskClaim("home", "", "a")}, narrow, 0, safe},
		{"it was out of reach", []string{zoneB, diskClaim("home", "", "c")}, narrow, 0, safe},
		{"a cordon", []string{zoneB, home}, zonalNode("old", "b", "unschedulable: true"), 0, safe},
		{"an autoscaler may add the zone", []string{zoneB, home, target, zonalClass("new", "new", grows)}, shopWithDefault("new"), 0, safe},
		{"the cluster's default yields to a volume", []string{noDefault, zoneB, home, target}, clusterDefault, 0, safe},
		{"a workload of another class retains it", []string{zoneB, zonalNode("new", "b", ""), owner, diskClaim("data-db-0", "", "b")}, narrow, 0, safe},
		{"an ephemeral claim", []string{zoneB, diskClaim("home", clitest.OwnedBy("v1", "Pod", "done"), "b")}, narrow, 0, safe},
		{"it is being deleted", []string{zoneB, diskClaim("home", `deletionTimestamp: "2026-01-01T00:00:00Z"`, "b")}, narrow, 0, safe},
	})
	for _, resource := range []string{"persistentvolumeclaims", "persistentvolumes"} {
		poolCase{objects: []string{zoneB, home}, change: narrow, want: "not all unmounted claims were checked"}.check(t, resource)
	}
}
