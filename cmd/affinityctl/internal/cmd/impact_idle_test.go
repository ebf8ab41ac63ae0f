package cmd_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/regression"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// idleObjects holds objects, or merge patches for them, by KIND/NAME.
type idleObjects = map[string]any

func idleKey(object map[string]any) string {
	return fmt.Sprint(object["kind"], "/", object["metadata"].(map[string]any)["name"])
}

// readIdleCluster returns a cluster with the default settings, in which no Pod uses a class.
func readIdleCluster(t *testing.T) idleObjects {
	var list []map[string]any
	objects.Must(t, json.Unmarshal([]byte(clitest.ReadSnapshot(t, "testdata/idle/cluster.json")), &list))

	cluster := idleObjects{}
	for _, object := range list {
		cluster[idleKey(object)] = object
	}
	return cluster
}

// withPatch applies a JSON merge patch to a copy of an object.
func withPatch(object any, patch map[string]any) map[string]any {
	merged := map[string]any{}
	if fields, isMap := object.(map[string]any); isMap {
		maps.Copy(merged, fields)
	}
	for key, value := range patch {
		switch nested := value.(type) {
		case nil:
			delete(merged, key)
		case map[string]any:
			merged[key] = withPatch(merged[key], nested)
		default:
			merged[key] = value
		}
	}
	return merged
}

func parsePatch(t *testing.T, fields string) (patch map[string]any) {
	objects.Must(t, yaml.Unmarshal([]byte("{"+fields+"}"), &patch))
	return patch
}

// encodeIdle returns the objects of a cluster that have the keys of selected. With a UID, each replaces the stored one.
func encodeIdle(t *testing.T, cluster, selected idleObjects) string {
	groups := map[string]string{"AffinityClass": "cozystack.io/v1alpha1", "Tenant": "apps.cozystack.io/v1alpha1", "NodePool": "karpenter.sh/v1", "Deployment": "apps/v1"}
	var items []any
	for _, key := range slices.Sorted(maps.Keys(selected)) {
		kind, name, _ := strings.Cut(key, "/")
		fields := fmt.Sprintf("apiVersion: %s, kind: %s, metadata: {name: %s, uid: %[3]s}", cmp.Or(groups[kind], "v1"), kind, name)
		if kind == "Node" {
			fields += `, status: {allocatable: {cpu: "16", memory: 64Gi, pods: "250"}, conditions: [{type: Ready, status: "True"}]}`
		}
		items = append(items, withPatch(cluster[key], parsePatch(t, fields)))
	}

	text, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": items})
	objects.Must(t, err)
	return string(text)
}

var offeredFlag = regexp.MustCompile(`--fail-on (-[-a-z,]*[a-z])`)

// impactOfPatches returns the report on a change. If it fails for future Pods, the flag that it offers must let it pass.
func impactOfPatches(t *testing.T, cluster, patches idleObjects, flags ...string) (regression.Outcome, string) {
	args := append([]string{"impact", "-f", "-", "--snapshot", clitest.WriteFile(t, encodeIdle(t, cluster, cluster))}, flags...)
	change := encodeIdle(t, withPatch(cluster, patches), patches)
	_, out, errs := clitest.Invoke(t, change, args...)

	if flag := offeredFlag.FindStringSubmatch(out); flag != nil && !strings.Contains(out, "would reject it") {
		if code, again, _ := clitest.Invoke(t, change, append(args, "--fail-on", flag[1])...); code != 0 {
			t.Errorf("with %s: exit status %d:\n%s", flag[0], code, again)
		}
	}
	outcome, _, _ := strings.Cut(out, ":")
	return regression.Outcome(outcome), out + errs
}

// The losses of each edit were recorded by creating Pods on Kubernetes 1.37, where two extra nodes stood in for an
// autoscaler. Its intent is model-labelled.
func TestImpact_IdleClusterGrid(t *testing.T) {
	t.Parallel()
	var edits []struct {
		Name, Intent          string
		Objects               []string
		Patch, Create, Losses map[string]any
		Delete                bool
	}
	objects.Must(t, json.Unmarshal([]byte(clitest.ReadSnapshot(t, "testdata/idle/edits.json")), &edits))
	cluster := readIdleCluster(t)

	for _, edit := range edits {
		t.Run(edit.Name, func(t *testing.T) {
			patches := idleObjects{}
			for _, key := range edit.Objects {
				patches[key] = edit.Patch
			}
			if edit.Create != nil {
				patches[idleKey(edit.Create)] = edit.Create
			}

			want := regression.PassesWithWarnings
			addsEmptyClass := edit.Name == "class-created-before-its-nodes" // no Pod loses anything, but it could be a typo
			reserves := edit.Name == "pool-reserved-for-its-team"           // to keep the other namespaces out is its purpose
			if len(edit.Losses) == 0 && !addsEmptyClass || reserves {
				want = regression.Passes
			} else if editsEmptyClass := strings.HasPrefix(edit.Name, "empty-class-"); editsEmptyClass { // no node shows the loss
				want = regression.Undetermined
			} else if edit.Intent == "mistake" {
				want = regression.Fails
			}

			got, report := impactOfPatches(t, cluster, patches, fmt.Sprint("--delete=", edit.Delete))
			if got != want || strings.Count(report, "Problem after") > 1 || strings.Count(report, "Warning after") > 1 {
				t.Errorf("want %q, and at most one entry of each severity, for the losses %v:\n%s", want, edit.Losses, report)
			}
		})
	}
}

func TestImpact_IdleClusterReportsEachCauseOnce(t *testing.T) {
	t.Parallel()
	const (
		safe, warns, fails = regression.Passes, regression.PassesWithWarnings, regression.Fails

		vendorTaint     = "Node/gpu-1: {spec: {taints: [{key: gpu, effect: NoSchedule}, {key: vendor, effect: NoSchedule}]}}"
		toleratesVendor = vendorTaint + ", AffinityClass/gpu: {spec: {tolerations: [{key: vendor, effect: NoSchedule}]}}"
		dropsToleration = "AffinityClass/gpu: {spec: {tolerations: null}}"
		revokesML       = "AffinityClass/gpu: {spec: {exclusive: {namespaces: [research, preview-*]}}}"
		revokesPrefix   = "AffinityClass/gpu: {spec: {exclusive: {namespaces: [ml, research]}}}"
		tainted         = "{spec: {taints: [{key: t, effect: NoSchedule}]}}"
		emptyClass      = "AffinityClass/fast: {spec: {nodeSelector: {pool: fast}}}"
		nodePool        = "NodePool/burst: {spec: {template: {metadata: {labels: {pool: burst}}, spec: {taints: [{key: burst, effect: NoSchedule}]}}}}"
		tenants         = `Namespace/tenant-root: {}, Namespace/tenant-a: {}, Namespace/tenant-a-b: {}, Tenant/b: {metadata: {namespace: tenant-a}},
  Tenant/a: {metadata: {namespace: tenant-root}, spec: {allowedAffinityClasses: [eu, old, fast], defaultAffinityClass: eu}}, ` + emptyClass
	)
	setsDefault := func(namespace, class string) string {
		return "Namespace/" + namespace + ": {metadata: {annotations: {affinity.cozystack.io/default-class: " + class + "}}}"
	}
	spreads := func(class, fields string) string {
		return "AffinityClass/" + class + ": {spec: {topologySpread: [{maxSkew: 1, whenUnsatisfiable: DoNotSchedule, " + fields + "}]}}"
	}
	deployment := func(class, spec string) string {
		return `Deployment/train: {metadata: {namespace: ml, annotations: {affinity.cozystack.io/class: ` + class + `}},
  spec: {replicas: 0, template: {spec: {containers: [{name: main}], ` + spec + `}}}}`
	}

	for _, tt := range []struct {
		name, before, change, flags string
		outcome                     regression.Outcome
		want                        string
	}{
		{"toleration", toleratesVendor, dropsToleration, "", fails, `keep the toleration of vendor:NoSchedule in class "gpu"`},
		{"selector", "", "AffinityClass/old: {spec: {nodeSelector: {pool: typo}}}", "", fails, `keep the selector pool=old in class "old"`},
		{"label", "", "Node/eu-1: {metadata: {labels: {residency: null, pool: other}}}", "", fails, "keep the label residency=eu on node eu-1\n"},
		{"new taint", "", "Node/old-1: " + tainted, "", fails, `fix: as an admin, add a toleration for t:NoSchedule to spec.tolerations of class "old"`},
		{"tolerated taint", "", "Node/old-1: " + tainted + ", AffinityClass/old: {spec: {tolerations: [{key: t, effect: NoSchedule}]}}", "-n builds", safe, ""},
		{"renamed taint", "", "Node/arm-1: " + tainted, "", fails, `fix: as an admin, add a toleration for t:NoSchedule to spec.tolerations of class "arm64"`},
		{"class and node", "", "Node/arm-1: " + tainted + ", AffinityClass/arm64: {spec: {tolerations: null}}", "", fails, `fix: as an admin, add a toleration for t:NoSchedule to spec.tolerations of class "arm64"`},
		{"default of another platform", "", "Namespace/builds: {metadata: {annotations: {affinity.cozystack.io/default-class: arm64}}}", "", warns, "images may not run on its nodes with kubernetes.io/arch=arm64"},
		{"untainted platform", "", "Node/arm-1: {spec: {taints: []}}", "", warns, "node arm-1 has kubernetes.io/arch=arm64 and no taint"},
		{"deleted node", "", "Node/eu-1: {}", "--delete", fails, "add a node with"},
		{"default", "", setsDefault("builds", "cj"), "", fails, `keep "ci" as the default class for namespace builds`},
		{"empty default", emptyClass, setsDefault("builds", "fast"), "", fails, "scalesFromZero"},
		{"new namespace", vendorTaint, setsDefault("preview-1", "gpu"), "", warns, "(NodesNotTolerated)"},
		{"cordon", "", "Node/eu-1: {spec: {unschedulable: true}}", "", warns, "(NoReadyNodes)"},
		{"minDomains", "", spreads("ci", "topologyKey: topology.kubernetes.io/zone, minDomains: 3"), "", warns, "once their workload has 2 Pods"},
		{"injection", "", "Namespace/builds: {metadata: {labels: {affinity.cozystack.io/inject: 'false'}}}", "", warns, "injection is off"},
		{"prefix", "", revokesPrefix, "", warns, "no longer granted to preview-*"},
		{"prefix without namespaces", "Namespace/preview-42: null", revokesPrefix, "", warns, "no longer granted to preview-*"},
		{"grant of a deleted namespace", "Namespace/ml: null", revokesML, "", safe, ""},
		{"selected warning", "", revokesML, "--fail-on +stuck", fails, "namespace ml can no longer use class gpu"},
		{"grant that another class needs", "AffinityClass/cuda: {spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}]}}, " + setsDefault("ml", "cuda"),
			revokesML, "", fails, `keep ml in spec.exclusive.namespaces of class "gpu"`},

		{"NodePool's taint", nodePool, "AffinityClass/burst: {spec: {tolerations: null}}", "", fails, "taint burst:NoSchedule of NodePool burst"},
		{"NodePool confirms", nodePool, "AffinityClass/burst: {spec: {nodeSelector: {karpenter.sh/nodepool: burst}}}", "", safe, ""},
		{"NodePool and a spread key", nodePool, spreads("burst", "topologyKey: typo"), "", regression.Undetermined, "unknown label typo"},
		{"a growing class gets minDomains", "AffinityClass/ci: {spec: {scalesFromZero: true}}", spreads("ci", "topologyKey: topology.kubernetes.io/zone, minDomains: 3"), "", safe, ""},
		{"a growing class loses a domain", spreads("ci", "topologyKey: topology.kubernetes.io/zone, minDomains: 2"),
			"AffinityClass/ci: {spec: {scalesFromZero: true}}, Node/ci-2: " + tainted, "", regression.Undetermined, "that its minDomains needs"},
		{"scale-down", "AffinityClass/eu: {spec: {scalesFromZero: true}}", "Node/eu-1: {}", "--delete", safe, ""},

		{"-n with the class", toleratesVendor, dropsToleration, "-n ml", fails, "new Pods of class gpu"},
		{"-n without the class", toleratesVendor, dropsToleration, "-n shop", safe, ""},
		{"-n and another's default", "", setsDefault("builds", "cj"), "-n shop", safe, ""},
		{"-n and its prefix", "", revokesPrefix, "-n preview-42", warns, "can no longer use class gpu"},
		{"-n and another's prefix", "", revokesPrefix, "-n ml", safe, ""},

		{"Tenant withdraws a class", tenants, "Tenant/a: {spec: {allowedAffinityClasses: [eu]}}", "", warns, "The same holds for Namespace tenant-a-b"},
		{"Tenant gets an empty default", tenants, "Tenant/a: {spec: {defaultAffinityClass: fast}}", "", fails, "add a node with pool=fast"},
		{"Tenant misspells its default", tenants, "Tenant/a: {spec: {defaultAffinityClass: ue}}", "", fails, `keep "eu" as the default class for namespace tenant-a, tenant-a-b`},
		{"Tenant misspells its default", tenants, "Tenant/a: {spec: {defaultAffinityClass: ue}}", "", fails, `keep "eu" as the default class for namespace tenant-a, tenant-a-b`},
		{"Tenant omits its default", tenants, "Tenant/a: {spec: {allowedAffinityClasses: [old, fast]}}", "", fails, "Tenant tenant-root/a has the default class eu, which it may not use"},
		{"Tenant falls back to its parent's default", tenants, "Tenant/b: {spec: {defaultAffinityClass: odl}}", "", warns, "Tenant tenant-a/b has the default class odl"},
		{"Tenant omits its parent's default", tenants, "Tenant/b: {spec: {allowedAffinityClasses: [old, fast]}}", "", warns, "no default class applies"},
		{"Tenant gets another default", tenants, "Tenant/a: {spec: {defaultAffinityClass: old}}", "", safe, ""},

		{"a workload shows the cause", toleratesVendor + ", " + deployment("gpu", ""), dropsToleration, "", fails, "If the failure is intended, add --fail-on -pending,"},
		{"a workload has the toleration", toleratesVendor + ", " + deployment("gpu", "tolerations: [{key: vendor, operator: Exists}]"), dropsToleration, "", fails, "new Pods of class gpu"},
		{"a workload loses its grant", deployment("gpu", ""), revokesML, "", fails, "Deployment ml/train"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cluster := withPatch(readIdleCluster(t), parsePatch(t, tt.before))
			got, report := impactOfPatches(t, cluster, parsePatch(t, tt.change), strings.Fields(tt.flags)...)

			entries := strings.Count(report, " after the change: ") + strings.Count(report, "\nDeployment ")
			if got != tt.outcome || !strings.Contains(report, tt.want) || entries > 1 || strings.Contains(report, "uncordon") {
				t.Errorf("want %q, and one entry with %q:\n%s", tt.outcome, tt.want, report)
			}
		})
	}
}

func TestImpact_ReplacedTaintOfReservationIsNamed(t *testing.T) {
	t.Parallel()
	got, report := impactOfPatches(t, readIdleCluster(t), parsePatch(t, "Node/gpu-1: {spec: {taints: [{key: t, effect: NoSchedule}]}}"))

	const want = "(NodesUntainted)\n  fix: as an admin, keep the taint gpu:NoSchedule on node gpu-1\n"
	if got != regression.Fails || !strings.Contains(report, want) {
		t.Errorf("want a failure with %q:\n%s", want, report)
	}
}
