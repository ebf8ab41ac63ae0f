package e2e_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// testbed is three nodes reserved for one test, and a namespace in audit mode. No class is enforced
// there, so a test sees how the scheduler treats the translated terms.
type testbed struct{ name, namespace, a, b, c string }

const testbedLabel = "example.org/stage"

// newTestbed creates the nodes and the namespace. The nodes named in tainted get a PreferNoSchedule
// taint.
func newTestbed(t *testing.T, name string, tainted ...string) testbed {
	t.Helper()
	s := testbed{name, audited(t, name), name + "-a", name + "-b", name + "-c"}
	for _, node := range []string{s.a, s.b, s.c} {
		spec := controlplane.NodeSpec{Name: node, Labels: map[string]string{testbedLabel: name}}
		if slices.Contains(tainted, node) {
			spec.Taints = []corev1.Taint{{Key: "example.org/soft", Effect: corev1.TaintEffectPreferNoSchedule}}
		}
		objects.Must(t, cp.AddNodes(t.Context(), []controlplane.NodeSpec{spec}))
		t.Cleanup(func() { remove(t, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: node}}) })
	}
	return s
}

// testPod describes a Pod on a testbed. tags is a space-separated list and affinity is the binary
// affinity annotation. on sets spec.nodeName, which bypasses the scheduler. only restricts the
// scheduler to one node.
type testPod struct{ name, tags, affinity, on, only string }

// pod builds the Pod, with its binary affinity translated by the server.
func (s testbed) pod(t *testing.T, p testPod) *corev1.Pod {
	t.Helper()
	pod := podOf(s.namespace, p.name)
	pod.Labels, pod.Spec.NodeName = map[string]string{}, p.on
	for tag := range strings.FieldsSeq(p.tags) {
		pod.Labels[binaryaffinity.TagPrefix+tag] = ""
	}
	if p.on == "" {
		pod.Spec.NodeSelector = map[string]string{testbedLabel: s.name}
	}
	if p.only != "" {
		pod.Spec.NodeSelector[corev1.LabelHostname] = p.only
	}
	if p.affinity == "" {
		return pod
	}
	pod.Annotations = map[string]string{binaryaffinity.Annotation: p.affinity}
	return translateAffinity(t, pod)
}

func translateAffinity(t *testing.T, pod *corev1.Pod) *corev1.Pod {
	t.Helper()
	patch, err := jsonpatch.DecodePatch(post(t, env.URL+"/mutate-pod", reviewOf(t, pod)).Patch)
	objects.Must(t, err)
	text, err := json.Marshal(pod)
	objects.Must(t, err)
	text, err = patch.Apply(text)
	objects.Must(t, err)
	out := &corev1.Pod{}
	objects.Must(t, json.Unmarshal(text, out))
	return out
}

// runPods creates Pods and waits until they run, by which time the scheduler has seen them.
func (s testbed) runPods(t *testing.T, players ...testPod) {
	t.Helper()
	for _, p := range players {
		pod := s.pod(t, p)
		create(t, pod)
		harness.Eventually(t, func() error {
			if err := env.Client.Get(t.Context(), client.ObjectKeyFromObject(pod), pod); err != nil {
				return err
			}
			if pod.Status.Phase != corev1.PodRunning {
				return fmt.Errorf("Pod %s is %s", pod.Name, pod.Status.Phase)
			}
			return nil
		})
	}
}

// expectOnNode creates the Pod and checks that the scheduler binds it to node.
func (s testbed) expectOnNode(t *testing.T, node string, p testPod) {
	t.Helper()
	pod := s.pod(t, p)
	create(t, pod)
	harness.Eventually(t, func() error {
		if err := env.Client.Get(t.Context(), client.ObjectKeyFromObject(pod), pod); err != nil {
			return err
		}
		if pod.Spec.NodeName == "" {
			return fmt.Errorf("Pod %s is not scheduled: %+v", pod.Name, pod.Status.Conditions)
		}
		return nil
	})
	if pod.Spec.NodeName != node {
		t.Errorf("Pod %s with affinity %q is on %s, want %s", p.name, p.affinity, pod.Spec.NodeName, node)
	}
}

// expectAlwaysOnNode calls expectOnNode for three Pods, because one could land there by chance.
func (s testbed) expectAlwaysOnNode(t *testing.T, node string, p testPod) {
	t.Helper()
	for i := range 3 {
		p.name = fmt.Sprintf("one-of-three-%d", i)
		s.expectOnNode(t, node, p)
	}
}

// expectUnschedulable creates the Pod, checks that the scheduler finds no node for the given reason,
// and deletes the Pod.
func (s testbed) expectUnschedulable(t *testing.T, because string, p testPod) {
	t.Helper()
	pod := s.pod(t, p)
	create(t, pod)
	harness.Eventually(t, func() error {
		if err := env.Client.Get(t.Context(), client.ObjectKeyFromObject(pod), pod); err != nil {
			return err
		}
		if pod.Spec.NodeName != "" {
			t.Fatalf("Pod %s with affinity %q is on %s, want it unscheduled", p.name, p.affinity, pod.Spec.NodeName)
		}
		if !isUnschedulable(pod, because) {
			return fmt.Errorf("Pod %s is not unschedulable with the message %q: %+v", pod.Name, because, pod.Status.Conditions)
		}
		return nil
	})
	remove(t, pod)
}

func isUnschedulable(pod *corev1.Pod, because string) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable && strings.Contains(c.Message, because)
	})
}
