package surge_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// These tests ask affinityctl about the drain of a node with one Pod, evict the Pod, and compare the
// prediction with what happens to its replacement.

// forecast is what "affinityctl drain" and "affinityctl maintain" say about a node's only Pod.
type forecast struct{ verdict, node, blocker string }

// expectForecast checks both commands on the cluster, and on a snapshot that is taken with the
// command in the help topic snapshots.
func expectForecast(t *testing.T, node string, want forecast) {
	t.Helper()
	help := strings.ReplaceAll(string(program(t, "affinityctl", nil, "help", "snapshots")), "\\\n", "")
	kinds := strings.Split(regexp.MustCompile(`kubectl get -A -o json --show-managed-fields (\S+)`).FindStringSubmatch(help)[1], ",")
	if !bytes.Contains(program(t, "kubectl", nil, "get", "crds"), []byte("affinityclasses")) {
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return strings.HasPrefix(kind, "affinity") })
	}
	checkForecast(t, want, nil, node)
	checkForecast(t, want, program(t, "kubectl", nil, "get", "-A", "-o", "json", strings.Join(kinds, ",")), node, "--snapshot=-")
}

func checkForecast(t *testing.T, want forecast, input []byte, args ...string) {
	t.Helper()
	type move struct{ Verdict, Node string }
	var said struct {
		Elsewhere       []move
		Steps           []struct{ Pods []move }
		Blockers, Stops []struct{ Reason string }
	}
	for _, command := range []string{"drain", "maintain"} {
		out := program(t, "affinityctl", input, append([]string{command, "--require-absorb=false", "-o", "json"}, args...)...)
		if err := json.Unmarshal(out, &said); err != nil {
			t.Fatal(err)
		}
		moves, blockers := said.Elsewhere, said.Blockers
		if command == "maintain" {
			moves, blockers = said.Steps[0].Pods, said.Stops
		}
		if len(moves) != 1 {
			t.Fatalf("%s: want one Pod to move:\n%s", command, out)
		}
		got := forecast{verdict: moves[0].Verdict, node: moves[0].Node}
		for _, blocker := range blockers {
			if blocker.Reason != "NoPlace" {
				got.blocker += blocker.Reason
			}
		}
		if got != want {
			t.Fatalf("%s %v: got %+v, want %+v:\n%s", command, args, got, want, out)
		}
	}
}

// startOn adds a node, and runs a Deployment's only Pod on it.
func startOn(t *testing.T, node string, deployment *appsv1.Deployment) *corev1.Pod {
	t.Helper()
	addNodes(t, inPool(node, deployment.Name))
	create(t, deployment)
	t.Cleanup(func() { remove(t, deployment.Name) })
	awaitBound(t, deployment.Name, node, 1)
	return &pods(t, client.MatchingLabels{"app": deployment.Name})[0]
}

// addSmallNode adds a node with two CPUs.
func addSmallNode(t *testing.T, name, pool string) {
	t.Helper()
	spec := inPool(name, pool)
	spec.Capacity[corev1.ResourceCPU] = resource.MustParse("2")
	addNodes(t, spec)
}

// replacementNode evicts a Pod and returns the node of its replacement, or "" if the scheduler finds
// none.
func replacementNode(t *testing.T, evicted *corev1.Pod) (node string) {
	t.Helper()
	evict(t, evicted)
	harness.Eventually(t, func() error {
		var list corev1.PodList
		if err := api.List(t.Context(), &list, client.InNamespace(evicted.Namespace), client.MatchingLabels{"app": evicted.Labels["app"]}); err != nil {
			return err
		}
		if len(list.Items) != 1 || list.Items[0].UID == evicted.UID || list.Items[0].Spec.NodeName == "" && !unschedulable(&list.Items[0]) {
			return fmt.Errorf("the replacement of %s is not decided on", evicted.Name)
		}
		node = list.Items[0].Spec.NodeName
		return nil
	})
	return node
}

func TestReplacementPod_ResizedPodGetsTemplateRequests(t *testing.T) {
	pod := startOn(t, "resized-1", service("resized", "resized", "3", 1))
	harness.Eventually(t, func() error {
		if err := api.Get(t.Context(), client.ObjectKeyFromObject(pod), pod); err != nil || len(pod.Status.ContainerStatuses) == 0 {
			return fmt.Errorf("the Pod is not running: %w", err)
		}
		// The API server allows a resize only if the kubelet reports resources, which KWOK does not.
		small := corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("500m")}}
		pod.Status.ContainerStatuses[0].Resources = small.DeepCopy()
		if err := api.Status().Update(t.Context(), pod); err != nil {
			return err
		}
		pod.Spec.Containers[0].Resources = small
		return api.SubResource("resize").Update(t.Context(), pod)
	})
	addSmallNode(t, "resized-2", "resized")
	expectForecast(t, "resized-1", forecast{verdict: "Nowhere"})
	cordon(t, "resized-1")
	if node := replacementNode(t, pod); node != "" {
		t.Errorf("the replacement is on %s, but was predicted to stay Pending", node)
	}
}

func TestReplacementPod_TemplateNodeNameReturns(t *testing.T) {
	deployment := service("named", "named", "500m", 1)
	deployment.Spec.Template.Spec.NodeName = "named-1"
	pod := startOn(t, "named-1", deployment)
	addNodes(t, inPool("named-2", "named"))
	expectForecast(t, "named-1", forecast{verdict: "Nowhere", blocker: "Returns"})
	cordon(t, "named-1")
	if node := replacementNode(t, pod); node != "named-1" {
		t.Errorf("the replacement is on %q, but was predicted to return", node)
	}
}

// The other node has room, but the Pod prefers the cordoned one.
func TestReplacementPod_CordonTolerationReturns(t *testing.T) {
	deployment := service("tolerant", "tolerant", "1500m", 1)
	deployment.Spec.Template.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	deployment.Spec.Template.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		PreferredDuringSchedulingIgnoredDuringExecution: []corev1.PreferredSchedulingTerm{{Weight: 100, Preference: corev1.NodeSelectorTerm{
			MatchFields: []corev1.NodeSelectorRequirement{{Key: "metadata.name", Operator: corev1.NodeSelectorOpIn, Values: []string{"tolerant-1"}}},
		}}},
	}}
	pod := startOn(t, "tolerant-1", deployment)
	addSmallNode(t, "tolerant-2", "tolerant")
	expectForecast(t, "tolerant-1", forecast{verdict: "MayBePlaced", node: "tolerant-2", blocker: "Returns"})
	cordon(t, "tolerant-1")
	if node := replacementNode(t, pod); node != "tolerant-1" {
		t.Errorf("the replacement is on %q, but was predicted to be able to return", node)
	}
}
