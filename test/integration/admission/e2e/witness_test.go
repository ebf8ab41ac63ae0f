package e2e_test

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// violatingPod builds a Pod that violates the class "racks", which selects SSD nodes in dc1 and
// racks below 40 in dc2.
type violatingPod struct {
	name string
	pod  func(workload) *corev1.Pod
}

func violatingPods() []violatingPod {
	op := func(key string, operator corev1.NodeSelectorOperator, values ...string) corev1.NodeSelectorRequirement {
		return corev1.NodeSelectorRequirement{Key: key, Operator: operator, Values: values}
	}
	return []violatingPod{
		{"nothing", func(w workload) *corev1.Pod { return w.pod() }},
		{"another-zone", func(w workload) *corev1.Pod { return w.inZone("dc3").pod() }},
		{"one-zone-too-many", func(w workload) *corev1.Pod {
			return withRequiredTerm(w.pod(), labelIn(zone, "dc1", "dc3"), labelIn("disk", "ssd"))
		}},
		{"disk-by-its-absence", func(w workload) *corev1.Pod {
			return withRequiredTerm(w.inZone("dc1").pod(), op("disk", corev1.NodeSelectorOpDoesNotExist))
		}},
		{"disk-not-hdd", func(w workload) *corev1.Pod {
			return withRequiredTerm(w.inZone("dc1").pod(), op("disk", corev1.NodeSelectorOpNotIn, "hdd"), op("disk", corev1.NodeSelectorOpExists))
		}},
		{"racks-too-high", func(w workload) *corev1.Pod {
			return withRequiredTerm(w.inZone("dc2").pod(), op("rack", corev1.NodeSelectorOpGt, "30"))
		}},
		{"the-second-term", func(w workload) *corev1.Pod {
			return withRequiredTerm(withRequiredTerm(w.pod(), labelIn(zone, "dc1"), labelIn("disk", "ssd")), labelIn(zone, "dc2"), labelIn("rack", "39", "41"))
		}},
	}
}

// A denial names a witness: the labels of a node that the Pod accepts and the class excludes. The
// test creates each witness as a node, and checks that the scheduler binds the Pod to it and that
// the class does not count it.
func TestWitness_AcceptedByPodAndOutsideClass(t *testing.T) {
	enforced, free := governed(t, "witness"), audited(t, "witness-free")
	racks := &v1alpha1.AffinityClass{}
	fromUnstructured(t, &unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"name": "racks"}, "spec": map[string]any{"nodeSelectorTerms": []any{
		map[string]any{"matchExpressions": []any{requirement(zone, "In", "dc1"), requirement("disk", "In", "ssd")}},
		map[string]any{"matchExpressions": []any{requirement(zone, "In", "dc2"), requirement("rack", "Lt", "40")}},
	}}}}, racks)
	createClasses(t, racks)
	want := map[string]string{}
	for _, e := range violatingPods() {
		pod := e.pod(deploy(t, release{enforced, e.name, "racks"}))
		labels := witnessOf(t, pod)
		t.Logf("%s: %v", e.name, labels)
		node := "witness-" + e.name
		only := corev1.ResourceName("example.org/" + e.name)
		// The taint keeps the Pods of parallel tests off the node.
		alone := corev1.Taint{Key: "example.org/witness", Effect: corev1.TaintEffectNoSchedule}
		addWitness(t, controlplane.NodeSpec{Name: node, Labels: labels, Taints: []corev1.Taint{alone}, Capacity: corev1.ResourceList{only: resource.MustParse("1")}})
		pod.Spec.Tolerations = []corev1.Toleration{{Key: alone.Key, Operator: corev1.TolerationOpExists}}
		pod.Namespace = free
		// Only this node has the extended resource.
		pod.Spec.Containers[0].Resources.Limits = corev1.ResourceList{only: resource.MustParse("1")}
		create(t, pod)
		want[pod.Name] = node
	}
	harness.Eventually(t, func() error { return checkBindings(t, free, want) })
	// Once this last node is counted, the server has seen the earlier ones too.
	addNodes(t, map[string]map[string]string{"inside": {zone: "dc1", "disk": "ssd"}})
	classStatus{"racks"}.awaitCounts(t, "witnesses and one node inside", 1, 1, int32(len(want)))
}

func requirement(key, operator, value string) map[string]any {
	return map[string]any{"key": key, "operator": operator, "values": []any{value}}
}

var witnessPattern = regexp.MustCompile(`a node with (.+) would be accepted by the Pod but is outside class "racks"`)

// witnessOf returns the labels of the witness node in the Pod's denial.
func witnessOf(t *testing.T, pod *corev1.Pod) map[string]string {
	t.Helper()
	got, _ := apierrors.StatusCause(env.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll), verdict.CauseViolation)
	shown := witnessPattern.FindStringSubmatch(got.Message)
	if shown == nil {
		t.Fatalf("no witness in %+v", got)
	}
	labels := map[string]string{}
	if shown[1] == "no labels" {
		return labels
	}
	for pair := range strings.SplitSeq(shown[1], ", ") {
		key, value, _ := strings.Cut(pair, "=")
		labels[key] = value
	}
	return labels
}

// addWitness adds a node with exactly the given labels, without the ones that a kubelet would set.
func addWitness(t *testing.T, spec controlplane.NodeSpec) {
	t.Helper()
	if err := cp.AddNodes(t.Context(), []controlplane.NodeSpec{spec}); err != nil {
		t.Fatal(err)
	}
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: spec.Name}}
	t.Cleanup(func() { remove(t, node) })
	// A controller copies the OS and architecture labels asynchronously.
	harness.Eventually(t, func() error {
		if err := env.Client.Get(t.Context(), client.ObjectKeyFromObject(node), node); err != nil {
			return err
		}
		if maps.Equal(node.Labels, spec.Labels) {
			return nil
		}
		node.Labels = maps.Clone(spec.Labels)
		return errors.Join(errors.New("the node has more labels"), env.Client.Update(t.Context(), node))
	})
}

// checkBindings returns an error unless each Pod in the namespace is on its wanted node.
func checkBindings(t *testing.T, namespace string, want map[string]string) error {
	t.Helper()
	var pods corev1.PodList
	if err := env.Client.List(t.Context(), &pods, client.InNamespace(namespace)); err != nil {
		return err
	}
	for i := range pods.Items {
		if pod := &pods.Items[i]; pod.Spec.NodeName != want[pod.Name] {
			return fmt.Errorf("Pod %s is on node %q, want %q: %+v", pod.Name, pod.Spec.NodeName, want[pod.Name], pod.Status.Conditions)
		}
	}
	if len(pods.Items) != len(want) {
		return fmt.Errorf("%d Pods in %s, want %d", len(pods.Items), namespace, len(want))
	}
	return nil
}
