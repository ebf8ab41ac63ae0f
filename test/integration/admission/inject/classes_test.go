package inject_test

import (
	"encoding/json"
	"maps"
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// applySampleClass creates the class of a file in config/samples, so that the sample is known to work.
// oldNew holds pairs of strings to replace in it.
func applySampleClass(t *testing.T, file string, oldNew ...string) {
	t.Helper()
	sample, err := os.ReadFile("../../../../config/samples/" + file)
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(string(sample), "---\n") {
		if strings.Contains(document, "kind: AffinityClass\n") {
			apply(t, "default", strings.NewReplacer(oldNew...).Replace(document))
			return
		}
	}
	t.Fatalf("%s has no class", file)
}

// applyAsPreviewed checks that the preview predicts the placement, and that the scheduler produces it.
func applyAsPreviewed(t *testing.T, namespace, name, manifest, label string, want map[string]int) {
	t.Helper()
	out := mustRun(t, manifest, "affinityctl", "preview", "-n", namespace, "-f", "-", "-o", "json")
	var report struct{ Items []struct{ Winner string } }
	if err := json.NewDecoder(strings.NewReader(out[strings.Index(out, "{"):])).Decode(&report); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var winners []string
	for _, item := range report.Items {
		winners = append(winners, item.Winner)
	}
	if got := countBy(label, winners); !maps.Equal(got, want) {
		t.Errorf("the preview of %s predicts %v, want %v", name, got, want)
	}
	apply(t, namespace, manifest)
	mustRun(t, "", "kubectl", "rollout", "status", "deployment/"+name, "-n", namespace, "--timeout=3m")
	awaitPlacement(t, namespace, client.MatchingLabels{"app": name}, label, want)
}

func TestSpread_IsEvenForEachWorkloadAndAfterRollout(t *testing.T) {
	t.Parallel()
	applySampleClass(t, "zones.yaml", "[dc1, dc2]", "[z1, z2, z3]")
	namespace, even := govern(t, "spread", true), map[string]int{"z1": 3, "z2": 3, "z3": 3}
	web := deployment("web", "zones", 9, "200m")
	applyAsPreviewed(t, namespace, "web", web, zone, even)

	// Three Pods of another workload are pinned to z1. If they counted, api would avoid z1.
	applyAsPreviewed(t, namespace, "pinned", deployment("pinned", "zones", 3, "10m")+"      nodeSelector: {"+zone+": z1}\n", zone, map[string]int{"z1": 3})
	applyAsPreviewed(t, namespace, "api", deployment("api", "zones", 3, "200m"), zone, map[string]int{"z1": 1, "z2": 1, "z3": 1})

	applyAsPreviewed(t, namespace, "web", strings.Replace(web, "app:1", "app:2", 1), zone, even)
}

func TestPreference_FillsPreferredNodesThenFallsBack(t *testing.T) {
	t.Parallel()
	// The other tests share the cluster, so limit the class to two nodes.
	applySampleClass(t, "spot.yaml", "  nodeSelector:", "  nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [spot, on-demand]}]}]\n  nodeSelector:")
	namespace := govern(t, "prefer", true)
	applyAsPreviewed(t, namespace, "first", deployment("first", "cheap", 2, "1"), capacityType, map[string]int{"spot": 2})
	applyAsPreviewed(t, namespace, "second", deployment("second", "cheap", 4, "1"), capacityType, map[string]int{"spot": 2, "on-demand": 2})
}

func TestExclusive_AdmitsOnlyGrantedNamespaces(t *testing.T) {
	createZoneClasses(t)
	applySampleClass(t, "reserved-gpus.yaml")
	applySampleClass(t, "team-pool.yaml")
	granted := govern(t, "granted", true, policy.AllowedClassesAnnotation+"=dc1,gpu")
	applyAsPreviewed(t, granted, "train", deployment("train", "gpu", 1, "1"), "node.kubernetes.io/gpu", map[string]int{"true": 1})

	restricted, open := govern(t, "overlapping", true, policy.AllowedClassesAnnotation+"=dc1", policy.DefaultClassAnnotation+"=dc1"), govern(t, "open", true)
	denied := func(stdin string, args ...string) {
		t.Helper()
		if out, err := run(t, stdin, "kubectl", args...); err == nil || !strings.Contains(out, "reserved") {
			t.Errorf("kubectl %v with %s: got %v: %s", args, stdin, err, out)
		}
	}
	// Without the reservation, the scheduler would choose dc1-gpu, which is larger than the other node of the class.
	const toleratesGPU = "tolerations: [{key: gpu, operator: Exists}]"
	applyAsPreviewed(t, restricted, "tolerant", deployment("tolerant", "dc1", 2, "100m")+"      "+toleratesGPU+"\n", "node.kubernetes.io/gpu", map[string]int{"": 2})
	denied(pod("p", toleratesGPU+`, nodeSelector: {node.kubernetes.io/gpu: "true"}`), "apply", "-n", restricted, "-f", "-")
	denied(pod("p", "nodeName: dc1-gpu"), "apply", "-n", open, "-f", "-")
	denied("", "run", "p", "--image=none", "-n", open, "--annotations", policy.ClassAnnotation+"=gpu")
	apply(t, open, pod("elsewhere", "nodeName: dc2"))

	apply(t, restricted, pod("later", "priority: 0"))
	denied("", "patch", "pod/later", "-n", restricted, "--type=json", "-p", `[{"op":"add","path":"/spec/tolerations/-","value":{"operator":"Exists"}}]`)
}

func TestClass_InvalidValuesAreRejectedWithTheirPath(t *testing.T) {
	for spec, path := range map[string]string{
		`exclusive: {taints: []}`:                                                                                   "spec.exclusive.taints",
		`exclusive: {taints: [{key: a, effect: PreferNoSchedule}]}`:                                                 "spec.exclusive.taints[0].effect",
		`exclusive: {taints: [{key: "a b", effect: NoSchedule}]}`:                                                   "spec.exclusive.taints[0].key",
		`exclusive: {taints: [{key: a, effect: NoSchedule}], namespaces: ["team*"]}`:                                "spec.exclusive.namespaces",
		`exclusive: {taints: [{key: a, effect: NoSchedule}], namespaces: [a, a]}`:                                   "spec.exclusive.namespaces[1]",
		`topologySpread: [{topologyKey: a, maxSkew: 0}]`:                                                            "spec.topologySpread[0].maxSkew",
		`topologySpread: [{topologyKey: a}, {topologyKey: a}]`:                                                      "spec.topologySpread[1]",
		`preferredNodeSelectorTerms: [{weight: 101, preference: {matchExpressions: [{key: a, operator: Exists}]}}]`: "spec.preferredNodeSelectorTerms[0].weight",
		`preferredNodeSelectorTerms: [{weight: 1, preference: {matchExpressions: [{key: a, operator: In}]}}]`:       "spec.preferredNodeSelectorTerms[0].preference.matchExpressions[0].values",
	} {
		class := `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: invalid}, spec: {nodeSelector: {a: b}, ` + spec + `}}`
		if out, err := run(t, class, "kubectl", "create", "--dry-run=server", "-f", "-"); err == nil || !strings.Contains(out, path+":") {
			t.Errorf("%s: got %v: %s", spec, err, out)
		}
	}
}
