package e2e_test

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

func TestDenial_ClassWithTerms(t *testing.T) {
	t.Parallel()
	ns := governed(t, "codes-terms")
	fast := guideClass(t, "dc12")
	fast.Name, fast.Spec.NodeSelector = "fast12", map[string]string{"disk": "ssd"}
	far := guideClass(t, "dc12")
	far.Name, far.Spec.NodeSelectorTerms[0].MatchExpressions[0].Values = "far", []string{"dc3"}
	createClasses(t, guideClass(t, "dc12"), fast, far)
	either, plain := deploy(t, release{ns, "either", "dc12"}), deploy(t, release{ns, "plain", "dc1"})
	const affinity = affinityclass.NodeAffinityField
	for _, test := range []struct {
		name   string
		pod    *corev1.Pod
		code   int32
		fields []string
	}{
		{"a node outside that the Pod allows", withRequiredTerm(either.pod(), labelIn(zone, "dc1", "dc3")), 403, []string{affinity}},
		{"no constraint at all", either.pod(), 403, []string{affinity}},
		{"an affinity that is too complex to decide", withRequiredTerm(either.pod(), labelIn(zone, manyZones()...)), 403, []string{affinity}},
		{"both the selector and the terms are violated", deploy(t, release{ns, "fast", "fast12"}).inZone("dc3").pod(), 403, []string{"spec.nodeSelector[disk]", affinity}},
		{"an affinity that is wider than the selector", withRequiredTerm(plain.pod(), labelIn(zone, "dc1", "dc2")), 403, []string{zoneField}},
		{"two releases whose classes share no node", withRequiredTerm(podOfTwoReleases(t, plain, deploy(t, release{ns, "remote", "far"})), labelIn(zone, "dc1")), 409, []string{affinity}},
	} {
		t.Run(test.name, func(t *testing.T) { expectViolations(t, test.pod, test.code, test.fields...) })
	}
	for name, pod := range map[string]*corev1.Pod{
		"one of them": either.inZone("dc2").pod(), "both of them": withRequiredTerm(either.pod(), labelIn(zone, "dc2", "dc1")),
		"an affinity equal to the selector": withRequiredTerm(plain.pod(), labelIn(zone, "dc1")),
	} {
		if got, denied := tryCreate(t, pod); denied {
			t.Errorf("a Pod that satisfies its class by %s: %+v", name, got)
		}
	}
}

// withRequiredTerm adds a required node affinity term to the Pod. Terms are ORed.
func withRequiredTerm(pod *corev1.Pod, requirements ...corev1.NodeSelectorRequirement) *corev1.Pod {
	if pod.Spec.Affinity == nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{},
		}}
	}
	required := pod.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	required.NodeSelectorTerms = append(required.NodeSelectorTerms, corev1.NodeSelectorTerm{MatchExpressions: requirements})
	return pod
}

func labelIn(key string, values ...string) corev1.NodeSelectorRequirement {
	return corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}
}

// manyZones returns a list of zones just below the limit on the number of elements in one Pod.
func manyZones() []string {
	zones := make([]string, bounded.Elements-1_000)
	for i := range zones {
		zones[i] = fmt.Sprintf("z%d", i)
	}
	return zones
}

// fromUnstructured converts an unstructured object to its Go type.
func fromUnstructured(t *testing.T, from interface{ UnstructuredContent() map[string]any }, to any) {
	t.Helper()
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(from.UnstructuredContent(), to); err != nil {
		t.Fatal(err)
	}
}
