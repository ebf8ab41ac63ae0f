package podinfo

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// This file compiles Pod affinity and anti-affinity terms. rawTerms flattens a Pod's four lists of terms into one,
// and compileTerm parses the selectors of each. A request is the Pod that is being placed.

// Term is a compiled Pod affinity or anti-affinity term.
type Term struct {
	TopologyKey string
	Selector    labels.Selector
	Namespaces  []string
	// NamespaceSelector selects namespaces by label. It is nil if the term has none.
	NamespaceSelector labels.Selector
	Text              string // for display: "app=db on kubernetes.io/hostname"

	Near   bool  // true for affinity, false for anti-affinity
	Weight int64 // 0 if required; negative for preferred anti-affinity

	Steps int // step cost of one match
}

// Namespace holds the namespace fields that a term matches on.
type Namespace struct {
	Name    string
	Labels  labels.Set
	Present bool // the Namespace object is in the snapshot
}

// compileTerm compiles a term as kube-scheduler does. A term that names no namespace means the
// Pod's own. Its matchLabelKeys must already be merged into the selector.
// Source: newAffinityTerm of k8s.io/kube-scheduler/framework, v0.37.2.
func compileTerm(raw *rawTerm, inNamespace string) (*Term, error) {
	selector, err := metav1.LabelSelectorAsSelector(raw.LabelSelector)
	if err != nil {
		return nil, err
	}

	t := &Term{
		TopologyKey: raw.TopologyKey, Selector: selector, Near: raw.near, Weight: raw.weight,
		Namespaces: slices.Compact(slices.Sorted(slices.Values(raw.Namespaces))),
	}
	if raw.NamespaceSelector != nil {
		if t.NamespaceSelector, err = metav1.LabelSelectorAsSelector(raw.NamespaceSelector); err != nil {
			return nil, err
		}
	} else if len(raw.Namespaces) == 0 {
		t.Namespaces = []string{inNamespace}
	}

	t.Text = formatSelector(selector) + " on " + t.TopologyKey
	t.Steps = t.MatchSteps()
	return t, nil
}

// formatSelector formats a selector for display. The match-all and match-none selectors both print
// as an empty string, so they get explicit names.
func formatSelector(selector labels.Selector) string {
	if _, selectable := selector.Requirements(); !selectable {
		return "no Pod"
	}
	if selector.Empty() {
		return "any Pod"
	}
	return selector.String()
}

// Matches reports whether an existing Pod's term matches a Pod with the given namespace and labels.
// For a term of the Pod that is being placed, use Reaches and the Selector. The result differs only for a
// namespace whose Namespace object is missing.
func (t *Term) Matches(in *Namespace, podLabels labels.Labels) bool {
	coversNamespace := slices.Contains(t.Namespaces, in.Name)
	if !coversNamespace && t.NamespaceSelector != nil {
		coversNamespace = t.NamespaceSelector.Matches(in.Labels)
	}
	return coversNamespace && t.Selector.Matches(podLabels)
}

// Reaches reports whether a request's own term covers the namespace. kube-scheduler resolves a
// namespaceSelector by listing Namespace objects, so only an empty selector covers a namespace
// whose object is missing.
func (t *Term) Reaches(in *Namespace) bool {
	switch {
	case slices.Contains(t.Namespaces, in.Name):
		return true
	case t.NamespaceSelector == nil:
		return false
	case t.NamespaceSelector.Empty():
		return true
	default:
		return in.Present && t.NamespaceSelector.Matches(in.Labels)
	}
}

// Refuses reports whether the term is required anti-affinity. That is the only kind of term by
// which an existing Pod filters nodes; the others affect only scores.
func (t *Term) Refuses() bool { return !t.Near && t.Weight == 0 }

// Identity returns a key that is equal for equivalent terms.
func (t *Term) Identity() string {
	namespaceSelector := "-" // "-" means no selector, and "+" precedes one
	if t.NamespaceSelector != nil {
		namespaceSelector = "+" + formatSelector(t.NamespaceSelector)
	}
	kind := strconv.FormatBool(t.Near) + strconv.FormatInt(t.Weight, 10)
	// JSON keeps the parts distinct whatever they contain. Marshalling strings cannot fail.
	id, _ := json.Marshal([]string{t.TopologyKey, formatSelector(t.Selector), namespaceSelector, strings.Join(t.Namespaces, ","), kind})
	return string(id)
}

// rawTerm is a Pod affinity or anti-affinity term before compilation.
type rawTerm struct {
	*v1.PodAffinityTerm
	field  string // "podAffinity" or "podAntiAffinity", for errors
	near   bool   // true for affinity, false for anti-affinity
	weight int64  // 0 if required; negative for preferred anti-affinity
}

// rawTerms returns all Pod affinity and anti-affinity terms of a, which may be nil.
func rawTerms(a *v1.Affinity) []rawTerm {
	const affinity, antiAffinity = 1, -1 // the sign of a term's weight

	var all []rawTerm
	add := func(required []v1.PodAffinityTerm, preferred []v1.WeightedPodAffinityTerm, field string, sign int64) {
		near := sign == affinity
		for i := range required {
			all = append(all, rawTerm{PodAffinityTerm: &required[i], field: field, near: near})
		}
		for i := range preferred {
			all = append(all, rawTerm{PodAffinityTerm: &preferred[i].PodAffinityTerm, field: field, near: near, weight: sign * int64(preferred[i].Weight)})
		}
	}

	if a != nil && a.PodAffinity != nil {
		add(a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution, a.PodAffinity.PreferredDuringSchedulingIgnoredDuringExecution, "podAffinity", affinity)
	}
	if a != nil && a.PodAntiAffinity != nil {
		add(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, a.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution, "podAntiAffinity", antiAffinity)
	}
	return all
}

// PodTerms compiles the affinity and anti-affinity terms of a Pod in the given namespace. It
// returns the valid terms, and an error for the invalid ones.
func PodTerms(a *v1.Affinity, inNamespace string) ([]*Term, error) {
	return compileTerms(rawTerms(a), inNamespace)
}

func compileTerms(all []rawTerm, inNamespace string) ([]*Term, error) {
	var terms []*Term
	var invalid error
	for _, raw := range all {
		t, err := compileTerm(&raw, inNamespace)
		if err != nil {
			invalid = errors.Join(invalid, fmt.Errorf("%s: %w", raw.field, err))
			continue
		}
		terms = append(terms, t)
	}
	return terms, invalid
}

// compilePodTerms fills RequiredAffinity, RequiredAntiAffinity, Preferred and PlacedTerms.
func (r *PodInfo) compilePodTerms(object *v1.Pod) error {
	// Leave out the terms that admission has added for the binary affinity annotation, which has its own filter.
	// They come back in PlacedTerms, because they affect later Pods like any other term.
	written := slices.DeleteFunc(rawTerms(object.Spec.Affinity), r.isBinaryTranslation)
	own, err := compileTerms(written, object.Namespace)
	if err != nil {
		return err
	}

	for _, t := range own {
		switch {
		case t.Weight != 0:
			r.Preferred = append(r.Preferred, t)
		case t.Near:
			r.RequiredAffinity = append(r.RequiredAffinity, t)
		default:
			r.RequiredAntiAffinity = append(r.RequiredAntiAffinity, t)
		}
	}
	r.PlacedTerms = append(slices.Clip(own), r.binaryTerms(object)...)
	return nil
}
