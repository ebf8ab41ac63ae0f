package review_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook/review"
)

func requirement(key string, values ...string) corev1.NodeSelectorRequirement {
	return corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}
}

func term(requirements ...corev1.NodeSelectorRequirement) corev1.NodeSelectorTerm {
	return corev1.NodeSelectorTerm{MatchExpressions: requirements}
}

// nodeConstraints are a node selector and required terms.
type nodeConstraints struct {
	Selector map[string]string         `json:"nodeSelector,omitempty"`
	Terms    []corev1.NodeSelectorTerm `json:"nodeSelectorTerms,omitempty"`
}

func (c nodeConstraints) podSpec() corev1.PodSpec {
	spec := corev1.PodSpec{NodeSelector: c.Selector}
	setTerms(&spec, c.Terms)
	return *spec.DeepCopy()
}

func setTerms(spec *corev1.PodSpec, terms []corev1.NodeSelectorTerm) {
	spec.Affinity = nil
	if terms != nil {
		required := &corev1.NodeSelector{NodeSelectorTerms: terms}
		spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: required.DeepCopy()}}
	}
}

// extendTerms adds a requirement to each term that lacks it, as a policy engine does.
func extendTerms(spec *corev1.PodSpec, r corev1.NodeSelectorRequirement) {
	terms := []corev1.NodeSelectorTerm{{}}
	if spec.Affinity != nil {
		terms = spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.DeepCopy().NodeSelectorTerms
	}
	for i := range terms {
		if !slices.ContainsFunc(terms[i].MatchExpressions, func(have corev1.NodeSelectorRequirement) bool { return reflect.DeepEqual(have, r) }) {
			terms[i].MatchExpressions = append(terms[i].MatchExpressions, r)
		}
	}
	setTerms(spec, terms)
}

// zoneClasses returns classes whose requirements are also among those that drawManifest writes.
func zoneClasses() map[string]nodeConstraints {
	return map[string]nodeConstraints{
		"a":      {Selector: map[string]string{"zone": "a"}},
		"b":      {Selector: map[string]string{"zone": "b"}},
		"ab":     {Terms: []corev1.NodeSelectorTerm{term(requirement("zone", "a", "b"))}},
		"b-or-c": {Terms: []corev1.NodeSelectorTerm{term(requirement("zone", "b")), term(requirement("zone", "c"))}},
		"mixed":  {Selector: map[string]string{"disk": "a"}, Terms: []corev1.NodeSelectorTerm{term(requirement("zone", "a", "b")), term(requirement("zone", "c"), requirement("rack", "a"))}},
	}
}

func zoneReviewer(t *testing.T) *review.Reviewer {
	t.Helper()
	var classes []*v1alpha1.AffinityClass
	for name, constraints := range zoneClasses() {
		classes = append(classes, classFromJSON(t, name, toJSON(t, constraints)))
	}
	policies := policy.New(classes...).WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Inject: true})
	return review.New(review.Files(chains.Draw("Pod unrelated")), fixed.Policies{Policy: policies}, review.Options{State: review.NotAsked{}})
}

func toJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// allowedNodes returns the nodes that all specs allow, of one node for each combination of labels.
func allowedNodes(specs ...corev1.PodSpec) (names []string) {
	var matchers []nodeaffinity.RequiredNodeAffinity
	for _, spec := range specs {
		matchers = append(matchers, nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: spec}))
	}
	for i := range 64 {
		node := &corev1.Node{}
		node.Labels = map[string]string{"zone": "abcd"[i%4:][:1]}
		for bit, key := range []string{"disk", "rack", "arch", "edit"} {
			node.Labels[key] = "ab"[i>>(bit+2)&1:][:1]
		}
		if !slices.ContainsFunc(matchers, func(m nodeaffinity.RequiredNodeAffinity) bool { matches, _ := m.Match(node); return !matches }) {
			names = append(names, fmt.Sprint(node.Labels))
		}
	}
	return names
}

func drawManifest(random *rand.Rand) (manifest nodeConstraints) {
	manifest.Selector = []map[string]string{nil, nil, {"zone": "a"}, {"zone": "b"}, {"disk": "a"}}[random.IntN(5)]
	pool := []corev1.NodeSelectorRequirement{requirement("zone", "a", "b"), requirement("zone", "b"), requirement("zone", "c"), requirement("disk", "a"), requirement("rack", "a")}
	for range random.IntN(3) {
		var drawn corev1.NodeSelectorTerm
		for _, i := range random.Perm(len(pool))[:1+random.IntN(2)] {
			drawn.MatchExpressions = append(drawn.MatchExpressions, pool[i])
		}
		manifest.Terms = append(manifest.Terms, drawn)
	}
	return manifest
}

// editedWorkload is a Pod or a DaemonSet's template, together with what its writers have asked for.
type editedWorkload struct {
	template corev1.PodTemplateSpec
	class    string
	manifest nodeConstraints
	edited   bool // the user has added a requirement by hand
	hooked   bool // a later webhook adds one in each write
}

func (w *editedWorkload) wantedNodes() []string {
	own := w.manifest.podSpec()
	if w.edited {
		extendTerms(&own, requirement("edit", "a"))
	}
	if w.hooked {
		extendTerms(&own, requirement("arch", "a"))
	}
	return allowedNodes(own, zoneClasses()[w.class].podSpec())
}

// applyManifest merges a manifest into the template, as a client-side apply does.
func (w *editedWorkload) applyManifest(next nodeConstraints) {
	spec := &w.template.Spec
	selector := map[string]string{}
	for key, value := range spec.NodeSelector {
		if _, wasApplied := w.manifest.Selector[key]; !wasApplied {
			selector[key] = value
		}
	}
	maps.Copy(selector, next.Selector)
	spec.NodeSelector = selector
	if next.Terms != nil || w.manifest.Terms != nil {
		setTerms(spec, next.Terms)
		w.edited = false
	}
	w.manifest = next
}

func (w *editedWorkload) daemonSet(t *testing.T) []byte {
	t.Helper()
	var set, applied appsv1.DaemonSet
	applied.Spec.Template.Spec = w.manifest.podSpec()
	set.Kind, set.Name, set.Spec.Template = "DaemonSet", "agent", w.template
	set.Annotations = map[string]string{policy.ClassAnnotation: w.class, corev1.LastAppliedConfigAnnotation: toJSON(t, applied)}
	return []byte(toJSON(t, set))
}

// mutateDaemonSet calls the webhook once. old is nil for a create.
func mutateDaemonSet(t *testing.T, r *review.Reviewer, w, old *editedWorkload) {
	t.Helper()
	var stored []byte
	if old != nil {
		stored = old.daemonSet(t)
	}
	mutation, err := r.MutateTemplate(t.Context(), "shop", "apps", w.daemonSet(t), stored, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	w.template = fromYAML[appsv1.DaemonSet](t, apply(t, string(w.daemonSet(t)), mutation.Patch)).Spec.Template
}

// mutatePod calls the webhook once for a new Pod. Its constraints cannot change later, so each write is a copy.
func mutatePod(t *testing.T, r *review.Reviewer, w, _ *editedWorkload) {
	t.Helper()
	w.template.Annotations = maps.Clone(w.template.Annotations)
	if w.template.Annotations == nil {
		w.template.Annotations = map[string]string{}
	}
	w.template.Annotations[policy.ClassAnnotation] = w.class
	text := toJSON(t, w.template)
	mutation := r.Mutate(t.Context(), &review.Request{Namespace: "shop", Pod: fromYAML[review.Pod](t, text)}, nil)
	w.template = fromYAML[corev1.PodTemplateSpec](t, apply(t, text, mutation.Patch))
}

func TestInjection_RandomSequencesAllowExactlyTheRequestedNodes(t *testing.T) {
	for kind, mutate := range map[string]func(*testing.T, *review.Reviewer, *editedWorkload, *editedWorkload){"Pod": mutatePod, "DaemonSet": mutateDaemonSet} {
		r, random, names := zoneReviewer(t), rand.New(rand.NewPCG(draws.Seed(t), 0)), slices.Sorted(maps.Keys(zoneClasses()))
		rounds, checked := draws.Size(40, 1000), 0
		for range rounds {
			var stored *editedWorkload
			var history []string
			for range 10 {
				next, old := editedWorkload{}, stored
				if stored != nil {
					next = *stored
					next.template = *stored.template.DeepCopy()
				}
				if stored == nil || random.IntN(2) == 0 {
					next.class = names[random.IntN(len(names))]
				}
				switch step := random.IntN(5); {
				case stored == nil, step == 0 && kind == "DaemonSet":
					next.applyManifest(drawManifest(random))
				case step == 1:
					extendTerms(&next.template.Spec, requirement("edit", "a"))
					next.edited = true
				case step == 2:
					next.hooked = true
				case step == 3:
					old = nil // a copy
				}
				if len(next.wantedNodes()) == 0 {
					continue
				}

				history = append(history, fmt.Sprintf("class %s, manifest %s, submitted %s", next.class, toJSON(t, next.manifest), toJSON(t, next.template)))
				mutate(t, r, &next, old)
				if next.hooked {
					extendTerms(&next.template.Spec, requirement("arch", "a"))
				}
				if random.IntN(2) == 0 { // the later webhook may have the last word
					mutate(t, r, &next, old)
				}
				if got, want := allowedNodes(next.template.Spec), next.wantedNodes(); !slices.Equal(got, want) {
					t.Fatalf("the %s allows %d nodes, want %d:\n%s\nstored %s", kind, len(got), len(want), strings.Join(history, "\n"), toJSON(t, next.template))
				}
				stored, checked = &next, checked+1
			}
		}
		if checked < 5*rounds {
			t.Errorf("only %d steps of a %s were checked", checked, kind)
		}
	}
}
