package affinityclass

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file converts an AffinityClass to the scheduling values that a Helm chart receives, and compares them.

// Scheduling is the class as a chart receives it, under _scheduling in the release's values. Its
// JSON always includes the keys that restrict a Pod. Other values are merged underneath it, so an
// omitted key would let those through. Preferences and spread appear only if the class has them.
type Scheduling struct {
	AffinityClass string            `json:"affinityClass"`
	NodeSelector  map[string]string `json:"nodeSelector"` // empty for a class that has only terms
	// NodeAffinity expresses the whole class, for resources that have no nodeSelector field.
	NodeAffinity NodeAffinity          `json:"nodeAffinity"`
	Tolerations  []v1alpha1.Toleration `json:"tolerations"`
	// TopologySpread has no label selectors, because only the chart knows its Pods' labels.
	TopologySpread []v1alpha1.TopologySpread `json:"topologySpread,omitempty"`
}

// Scheduling returns the chart values for the class. The caller must not modify them.
func (c *Class) Scheduling() Scheduling { return c.scheduling }

func (c *Class) compileScheduling(spec *v1alpha1.AffinityClassSpec) Scheduling {
	s := Scheduling{
		AffinityClass: c.name,
		NodeSelector:  c.labels(),
		NodeAffinity:  NodeAffinity{Required: c.combinedSelector(), Preferred: spec.PreferredCore()},
		Tolerations:   compileTolerations(spec),
	}

	// A class from a file lacks the API server's defaults.
	for _, spread := range spec.TopologySpread {
		spread.MaxSkew = cmp.Or(spread.MaxSkew, 1)
		spread.WhenUnsatisfiable = cmp.Or(spread.WhenUnsatisfiable, corev1.DoNotSchedule)
		s.TopologySpread = append(s.TopologySpread, spread)
	}
	return s
}

// compileTolerations returns the tolerations in a spec, followed by one for each reserved taint that none of them matches.
// A toleration that is written wins, because it may limit the taint's value or set a time limit.
func compileTolerations(spec *v1alpha1.AffinityClassSpec) []v1alpha1.Toleration {
	tolerations := append([]v1alpha1.Toleration{}, spec.Tolerations...) // encoded as [], not null
	if spec.Exclusive == nil {
		return tolerations
	}

	for _, taint := range spec.Exclusive.Taints {
		matches := func(t v1alpha1.Toleration) bool {
			return mayTolerate(corev1.Toleration{Key: t.Key, Operator: t.Operator, Value: string(t.Value), Effect: t.Effect}, taint)
		}
		if slices.ContainsFunc(spec.Tolerations, matches) {
			continue
		}

		implied := v1alpha1.Toleration{Key: taint.Key, Value: taint.Value, Effect: taint.Effect}
		if taint.Value == "" { // it stands for every value
			implied.Operator = corev1.TolerationOpExists
		}
		tolerations = append(tolerations, implied)
	}
	return tolerations
}

// combinedSelector returns the class as a single node selector, with the nodeSelector labels added
// to each term.
func (c *Class) combinedSelector() *corev1.NodeSelector {
	if len(c.pairs) == 0 {
		return c.selector
	}

	var pairs corev1.NodeSelectorTerm
	for _, p := range c.pairs {
		pairs.MatchExpressions = append(pairs.MatchExpressions,
			corev1.NodeSelectorRequirement{Key: p.key, Operator: corev1.NodeSelectorOpIn, Values: []string{p.value}})
	}
	return intersectSelectors(&corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{pairs}}, c.selector)
}

// ClassField names a part of a class that affects where its Pods run.
type ClassField string

// The fields that CountChangedFields can ignore.
const (
	PreferredNodes ClassField = "preferred nodes"
	ScalesFromZero ClassField = "scalesFromZero"
)

// CountChangedFields counts the fields that describe the nodes of a class and differ in an edited version of it. The
// nodeSelector and the terms are one field. The grants of an exclusive class do not count.
func (c *Class) CountChangedFields(edited *Class, ignored ...ClassField) int {
	was, is := &c.scheduling, &edited.scheduling
	equal := equality.Semantic.DeepEqual
	unchanged := []bool{
		equal(was.NodeAffinity.Required, is.NodeAffinity.Required),
		equal(was.Tolerations, is.Tolerations),
		equal(was.TopologySpread, is.TopologySpread),
		slices.Equal(c.exclusive, edited.exclusive),
		slices.Contains(ignored, PreferredNodes) || equal(was.NodeAffinity.Preferred, is.NodeAffinity.Preferred),
		slices.Contains(ignored, ScalesFromZero) || c.scalesFromZero == edited.scalesFromZero,
	}
	return len(slices.DeleteFunc(unchanged, func(same bool) bool { return same }))
}
