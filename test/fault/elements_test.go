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

// What the API server passes on of a Pod with very many elements: it takes requests of
// 3 MiB, and has a Pod validated by its own rules between the two webhooks. Of the million terms
// that would fit, it alone may take longer than create waits, before it asks
// anybody: package webhook sends those to the handlers.
func TestAPodOfVeryManyElementsIsRefusedAndTakesLittleMemory(t *testing.T) {
	s := first()
	s.survives(t)
	a := newApp(t, governed(t, "elements"), "app")
	before, held := s.scrape(t), s.memory(t)
	var got []float64
	for _, test := range []struct {
		name  string
		write func(*corev1.Pod)
		want  outcome
		said  string
	}{
		{"1,500,000 empty tolerations", func(p *corev1.Pod) { p.Spec.Tolerations = make([]corev1.Toleration, 1_500_000) },
			failed, "limit is 3145728"},
		{"140,000 tolerations", func(p *corev1.Pod) {
			p.Spec.Tolerations = slices.Repeat([]corev1.Toleration{{Operator: "Exists"}}, 140_000)
		},
			refused(http.StatusRequestEntityTooLarge), "spec.tolerations["},
		{"200,000 empty terms", func(p *corev1.Pod) { p.Spec.Affinity = toNodes(make([]corev1.NodeSelectorTerm, 200_000)) },
			refused(http.StatusRequestEntityTooLarge), "nodeSelectorTerms["},
		{"50,000 owners", func(p *corev1.Pod) {
			for i := range 50_000 {
				p.OwnerReferences = append(p.OwnerReferences, owner("v1", "A", "a", types.UID(strconv.Itoa(i))))
			}
		}, refused(http.StatusRequestEntityTooLarge), "metadata.ownerReferences["},
	} {
		pod := a.pod(good)
		test.write(pod)
		what, said := create(t.Context(), pod)
		if what != test.want || !strings.Contains(said, test.said) {
			t.Errorf("%s: %s: %.400s", test.name, what, said)
		}
		t.Logf("%s: %s: %.250s", test.name, what, said)
		got = append(got, s.memory(t))
	}
	if n := grew(before, s.scrape(t), `affinity_review_failed_total{why="too-large"}`); n != 3 {
		t.Errorf("%v reviews were counted as too large, wanted 3", n)
	}
	t.Logf("the server held %.0f MiB before and %.0f after each", held, got)
	if most := held + 128; got[len(got)-1] > most {
		t.Errorf("the server holds %.0f MiB, wanted at most %.0f", got[len(got)-1], most)
	}
}

func toNodes(terms []corev1.NodeSelectorTerm) *corev1.Affinity {
	return &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: terms},
	}}
}
