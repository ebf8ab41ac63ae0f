package cluster

import (
	"fmt"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// avoidingPod returns a Pod on node a that has the labels app and tier, and an anti-affinity to the selector.
func avoidingPod(t *testing.T, name, app, selector string) *v1.Pod {
	t.Helper()
	parsed, err := metav1.ParseToLabelSelector(selector)
	if err != nil {
		t.Fatal(err)
	}

	pod := &v1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: map[string]string{"app": app, "tier": "web"}}}
	pod.Spec.NodeName = "a"
	pod.Spec.Affinity = &v1.Affinity{PodAntiAffinity: &v1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []v1.PodAffinityTerm{{TopologyKey: v1.LabelHostname, LabelSelector: parsed}},
	}}
	return pod
}

func parse(t *testing.T, pod *v1.Pod) *podinfo.PodInfo {
	t.Helper()
	request, err := podinfo.FromPod(pod)
	if err != nil {
		t.Fatal(err)
	}
	return request
}

func TestCycle_FindsNeighboursWithoutVisitingTheNamespace(t *testing.T) {
	const apps = 500
	s := NewSnapshot()
	s.SetNode(&v1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}})
	for i := range apps {
		s.SetPod(avoidingPod(t, fmt.Sprint("old", i), fmt.Sprint(i), fmt.Sprintf("tier=web,app=%d", i)))
	}
	s.SetPod(avoidingPod(t, "old-set", "other", "app in (7,8)"))

	o := s.NewOverlay(NoStepLimit)
	o.Cache = &Cache{}
	neighbours := func(selector string) (matching, existing []string) {
		c := o.NewCycle(parse(t, avoidingPod(t, "request", "7", selector)), "")
		c.EachMatching(c.Pod.RequiredAntiAffinity[0], func(p *Placed) { matching = append(matching, p.Name) })
		c.EachExisting(true, func(p *Placed, _ *podinfo.Term) { existing = append(existing, p.Name) })
		return slices.Sorted(slices.Values(matching)), slices.Sorted(slices.Values(existing))
	}

	// Query between the placements, so that the indexes have to follow.
	for i := range apps {
		o.Place(parse(t, avoidingPod(t, fmt.Sprint("new", i), fmt.Sprint(i), fmt.Sprintf("tier=web,app=%d", i))), "a")
		neighbours("app=7")
	}

	for selector, want := range map[string][]string{
		"tier=web,app=7":   {"new7", "old7"},
		"app in (7,other)": {"new7", "old-set", "old7"},
		"app=7,tier=db":    nil,
	} {
		matching, existing := neighbours(selector)
		if !slices.Equal(matching, want) || !slices.Equal(existing, []string{"new7", "old-set", "old7"}) {
			t.Errorf("%s matches %v, want %v; the Pods that avoid the request are %v", selector, matching, want, existing)
		}
	}

	SetSpent(o, 0)
	neighbours("tier=web,app=7")
	if o.spent >= apps {
		t.Errorf("finding 5 Pods among %d took %d steps", 2*apps, o.spent)
	}
}

func TestCycle_MatchesFollowsChangedLabels(t *testing.T) {
	inPool := func(pool string) *v1.Node {
		return &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a", Labels: map[string]string{"pool": pool}}}
	}
	s, cache := NewSnapshot(), &Cache{}
	newOverlay := func() *Overlay {
		o := s.NewOverlay(NoStepLimit)
		o.Cache = cache
		return o
	}
	selector := v1.PodSpec{NodeSelector: map[string]string{"pool": "x"}}
	matches := func(o *Overlay, spec v1.PodSpec) bool {
		return o.NewCycle(parse(t, &v1.Pod{Spec: spec}), "").Matches(o.NodeOf("a"))
	}

	s.SetNode(inPool("x"))
	if !matches(newOverlay(), selector) {
		t.Error("the node does not match its own label")
	}

	withoutTerms := selector
	withoutTerms.Affinity = &v1.Affinity{NodeAffinity: &v1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &v1.NodeSelector{}}}
	if matches(newOverlay(), withoutTerms) {
		t.Error("a required node affinity without terms matches")
	}

	relabelled := newOverlay()
	relabelled.SetNode(inPool("y"), "a")
	if matches(relabelled, selector) {
		t.Error("the node still matches after an overlay has relabelled it")
	}

	s.SetNode(inPool("y"))
	if matches(newOverlay(), selector) {
		t.Error("the node still matches after the snapshot has relabelled it")
	}
}
