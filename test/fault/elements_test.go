package fault_test

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

// The API server accepts requests of up to 3 MiB, enough for a million empty list elements. The
// cases here are smaller, because the API server alone could exceed createPod's timeout on the
// largest. The unit tests of package webhook send those directly to the handlers.
func TestRequest_PodWithTooManyElements(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	a := createApp(t, createGovernedNamespace(t, "elements"), "app")
	before, held := s.scrape(t), s.residentMiB(t)
	var got []float64
	for _, test := range []struct {
		name  string
		write func(*corev1.Pod)
		want  outcome
		said  string
	}{
		{"1,500,000 empty tolerations", func(p *corev1.Pod) { p.Spec.Tolerations = make([]corev1.Toleration, 1_500_000) },
			apiServerError, "limit is 3145728"},
		{"140,000 tolerations", func(p *corev1.Pod) {
			p.Spec.Tolerations = slices.Repeat([]corev1.Toleration{{Operator: "Exists"}}, 140_000)
		},
			denied(http.StatusRequestEntityTooLarge), "spec.tolerations["},
		{"200,000 empty terms", func(p *corev1.Pod) { p.Spec.Affinity = requiredNodeAffinity(make([]corev1.NodeSelectorTerm, 200_000)) },
			denied(http.StatusRequestEntityTooLarge), "nodeSelectorTerms["},
		{"50,000 owners", func(p *corev1.Pod) {
			for i := range 50_000 {
				p.OwnerReferences = append(p.OwnerReferences, ownerRef("v1", "A", "a", types.UID(strconv.Itoa(i))))
			}
		}, denied(http.StatusRequestEntityTooLarge), "metadata.ownerReferences["},
	} {
		pod := a.pod(good)
		test.write(pod)
		what, said := createPod(t.Context(), pod)
		if what != test.want || !strings.Contains(said, test.said) {
			t.Errorf("%s: %s: %.400s", test.name, what, said)
		}
		t.Logf("%s: %s: %.250s", test.name, what, said)
		got = append(got, s.residentMiB(t))
	}
	if n := increase(before, s.scrape(t), `affinity_review_failed_total{why="too-large"}`); n != 3 {
		t.Errorf("%v reviews were counted as too large, want 3", n)
	}
	t.Logf("resident memory: %.0f MiB before, %.0f MiB after each request", held, got)
	if most := held + 128; got[len(got)-1] > most {
		t.Errorf("the server uses %.0f MiB, want at most %.0f", got[len(got)-1], most)
	}
}

func requiredNodeAffinity(terms []corev1.NodeSelectorTerm) *corev1.Affinity {
	return &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: terms},
	}}
}
