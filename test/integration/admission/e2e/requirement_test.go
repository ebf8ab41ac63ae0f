package e2e_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
)

// newGovernedTestbed returns two testbeds on the same nodes: one with a namespace in deny mode and one
// with a namespace in audit mode.
func newGovernedTestbed(t *testing.T, name string) (s, other testbed) {
	t.Helper()
	s = newTestbed(t, name)
	other = s
	s.namespace, other.namespace = governed(t, name+"-governed"), audited(t, name+"-other")
	return s, other
}

// expectConflict checks that the Pod is denied with a conflict that names no node and no other
// namespace, and returns the message.
func (s testbed) expectConflict(t *testing.T, pod *corev1.Pod) string {
	t.Helper()
	err := env.Client.Create(t.Context(), pod)
	if !apierrors.IsConflict(err) {
		t.Fatalf("Pod %s with annotations %q: %v, want a conflict", pod.Name, pod.Annotations, err)
	}
	for _, secret := range []string{s.a, s.b, s.c, s.name + "-other"} {
		if strings.Contains(err.Error(), secret) {
			t.Errorf("the denial reveals %q: %v", secret, err)
		}
	}
	return err.Error()
}

const (
	requireWeb     = `{"require_with_tag":["web"]}`
	requireNoBatch = `{"require_without_tag":["batch"]}`
)

func TestRequirement_DeniedUntilSatisfiable(t *testing.T) {
	t.Parallel()
	s, _ := newGovernedTestbed(t, "bin-state")
	client := testPod{name: "client", affinity: requireWeb}
	output := s.expectConflict(t, s.pod(t, client))
	if want := `Pod bin-state-governed/client: affinity_constraints: it requires a neighbour with the tag web (require_with_tag), ` +
		`and none of the 3 node(s) that it can use runs such a Pod; `; !strings.Contains(output, want) {
		t.Errorf("got %s\nwant %s", output, want)
	}
	s.runPods(t, testPod{name: "web", tags: "web", on: s.b})
	s.expectOnNode(t, s.b, client)
	s.expectConflict(t, s.pod(t, testPod{name: "elsewhere", affinity: requireWeb, only: s.a}))

	s.runPods(t, testPod{name: "batch-a", tags: "batch", on: s.a}, testPod{name: "batch-b", tags: "batch", on: s.b})
	s.expectOnNode(t, s.c, testPod{name: "quiet", affinity: requireNoBatch})
	s.runPods(t, testPod{name: "batch-c", tags: "batch", on: s.c})
	s.expectConflict(t, s.pod(t, testPod{name: "quieter", affinity: requireNoBatch}))
}

func TestRequirement_FirstPodOfGroupGetsAdvice(t *testing.T) {
	t.Parallel()
	s, _ := newGovernedTestbed(t, "bin-seed")
	const group = `{"require_with_tag":["group"]}`
	output := s.expectConflict(t, s.pod(t, testPod{name: "first", tags: "group", affinity: group}))
	if want := "start the group with a Pod that has the tag but does not require it, or use prefer_with_tag"; !strings.Contains(output, want) {
		t.Errorf("got %s\nwant %s", output, want)
	}
	s.expectOnNode(t, s.c, testPod{name: "seed", tags: "group", only: s.c})
	s.expectAlwaysOnNode(t, s.c, testPod{tags: "group", affinity: group})
}

// A tag in another namespace neither satisfies nor violates a requirement, and does not change the
// denial message.
func TestRequirement_IgnoresOtherNamespaces(t *testing.T) {
	t.Parallel()
	s, other := newGovernedTestbed(t, "bin-apart")
	before := s.expectConflict(t, s.pod(t, testPod{name: "client", affinity: requireWeb}))
	for _, node := range []string{s.a, s.b, s.c} {
		other.runPods(t, testPod{name: "web-" + node, tags: "web batch", on: node})
	}
	if after := s.expectConflict(t, s.pod(t, testPod{name: "client", affinity: requireWeb})); after != before {
		t.Errorf("the denial reveals another namespace's tag\nwithout: %s\nwith: %s", before, after)
	}
	s.expectOnNode(t, s.b, testPod{name: "quiet", affinity: requireNoBatch, only: s.b})
	for _, event := range eventsIn(t, s.namespace) {
		if strings.Contains(event.Message, other.namespace) {
			t.Errorf("an Event reveals another namespace: %s", event.Message)
		}
	}
}

// A resource shortage is left to the scheduler. It causes no denial, and does not hide an
// unsatisfiable requirement.
func TestRequirement_IgnoresResourceShortage(t *testing.T) {
	t.Parallel()
	s, _ := newGovernedTestbed(t, "bin-full")
	s.runPods(t, testPod{name: "web", tags: "web", on: s.a})
	large := func(p testPod) *corev1.Pod {
		pod := s.pod(t, p)
		pod.Spec.Containers[0].Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100k")}
		return pod
	}
	waiting := large(testPod{name: "waiting", affinity: requireWeb})
	create(t, waiting)
	remove(t, waiting)
	s.expectConflict(t, large(testPod{name: "impossible", affinity: `{"require_with_tag":["nobody"]}`}))
}

// A Pod without requirements, or one that the cache shows to be satisfiable, causes no list call. A
// denial causes one list of nodes and one of Pods. If earlier lists were slow, the server may instead
// read both resourceVersions and wait for its cache.
func TestRequirement_ListsOnlyBeforeDenial(t *testing.T) {
	s, _ := newGovernedTestbed(t, "bin-calls")
	s.runPods(t, testPod{name: "web", tags: "web", on: s.a})
	s.expectOnNode(t, s.a, testPod{name: "warm", affinity: requireWeb})
	pods, nodes := "/api/v1/namespaces/"+s.namespace+"/pods", "/api/v1/nodes"
	tests := []struct {
		name string
		do   func()
		want int // number of lists of each resource
	}{
		{"a Pod that requires nothing", func() { create(t, s.pod(t, testPod{name: "plain", affinity: `{"prefer_with_tag":["web"]}`})) }, 0},
		{"a Pod that is satisfied", func() { create(t, s.pod(t, testPod{name: "client", affinity: requireWeb})) }, 0},
		{"a Pod that is denied", func() {
			s.expectConflict(t, s.pod(t, testPod{name: "lost", affinity: `{"require_with_tag":["nobody"]}`}))
		}, 1},
	}
	for _, tt := range tests {
		log := openAuditLog(t)
		tt.do()
		reads := log.reads(t)
		lists := [2]int{reads[pods], reads[nodes]}
		versions := [2]int{reads["/api/v1/pods/version"], reads[nodes+"/version"]}
		want := [2]int{tt.want, tt.want}
		listed := lists == want && max(versions[0], versions[1]) <= tt.want
		waitedForCache := lists == [2]int{} && versions == want
		if !listed && !waitedForCache {
			t.Errorf("%s: %v lists and %v resourceVersion reads of Pods and nodes, want %v", tt.name, lists, versions, want)
		}
	}
}

// When its last gate is removed, a Pod is evaluated by the terms that it was created with, even if
// its annotation has changed.
func TestRequirement_UngatingUsesOriginalTerms(t *testing.T) {
	t.Parallel()
	s, _ := newGovernedTestbed(t, "bin-gate")
	tests := []struct {
		name, created, then string
		denied              bool
	}{
		{"asks-later", `{}`, `{"require_with_tag":["nobody"]}`, false},
		{"asks-no-more", `{"require_with_tag":["nobody"]}`, `{}`, true},
	}
	for _, tt := range tests {
		pod := s.pod(t, testPod{name: tt.name})
		pod.Annotations = map[string]string{"affinity.cozystack.io/binary": tt.created} // the mutating webhook adds the terms
		pod.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "example.com/quota"}}
		create(t, pod)
		pod.Annotations["affinity.cozystack.io/binary"] = tt.then
		if err := env.Client.Update(t.Context(), pod); err != nil {
			t.Fatalf("%s: another annotation: %v", tt.name, err)
		}
		pod.Spec.SchedulingGates = nil
		if err := env.Client.Update(t.Context(), pod); apierrors.IsForbidden(err) != tt.denied || !tt.denied && err != nil {
			t.Errorf("%s: remove the gate: %v, want status 403: %t", tt.name, err, tt.denied)
		} else if tt.denied && !strings.Contains(err.Error(), "affinity_constraints") {
			t.Errorf("%s: denied for another reason: %v", tt.name, err)
		}
	}
}
