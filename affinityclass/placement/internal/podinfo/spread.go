package podinfo

import (
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// SpreadConstraint is a compiled topology spread constraint.
type SpreadConstraint struct {
	Key           string
	Selector      labels.Selector
	MaxSkew       int64
	MinDomains    int64
	Hard          bool // whenUnsatisfiable is DoNotSchedule
	HonorAffinity bool // only the nodes that match the Pod's nodeSelector and node affinity count
	HonorTaints   bool // only the nodes whose taints the Pod tolerates count
}

func (c *SpreadConstraint) String() string { return formatSelector(c.Selector) + " on " + c.Key }

// compileSpreadConstraints compiles a Pod's topology spread constraints.
// Source: filterTopologySpreadConstraints of kube-scheduler's plugin podtopologyspread, v1.37.2.
func compileSpreadConstraints(object *v1.Pod) ([]SpreadConstraint, error) {
	var all []SpreadConstraint
	for _, raw := range object.Spec.TopologySpreadConstraints {
		selector, err := metav1.LabelSelectorAsSelector(raw.LabelSelector)
		if err != nil {
			return nil, err
		}
		all = append(all, NewSpreadConstraint(&raw, addMatchLabelKeys(selector, raw.MatchLabelKeys, object.Labels)))
	}
	return all, nil
}

// NewSpreadConstraint compiles a constraint with the given selector. It applies kube-scheduler's
// defaults: minDomains 1, node affinity honoured and taints ignored.
func NewSpreadConstraint(raw *v1.TopologySpreadConstraint, selector labels.Selector) SpreadConstraint {
	c := SpreadConstraint{
		Key: raw.TopologyKey, MaxSkew: int64(raw.MaxSkew), MinDomains: 1, Selector: selector,
		Hard:          raw.WhenUnsatisfiable == v1.DoNotSchedule,
		HonorAffinity: raw.NodeAffinityPolicy == nil || *raw.NodeAffinityPolicy == v1.NodeInclusionPolicyHonor,
		HonorTaints:   raw.NodeTaintsPolicy != nil && *raw.NodeTaintsPolicy == v1.NodeInclusionPolicyHonor,
	}
	if raw.MinDomains != nil {
		c.MinDomains = int64(*raw.MinDomains)
	}
	return c
}

// addMatchLabelKeys adds the Pod's own values for keys to a selector. A selector that matches
// nothing is returned unchanged.
func addMatchLabelKeys(selector labels.Selector, keys []string, podLabels map[string]string) labels.Selector {
	requirements, selectable := selector.Requirements()
	if !selectable {
		return selector
	}

	own := labels.Set{}
	for _, key := range keys {
		if value, ok := podLabels[key]; ok {
			own[key] = value
		}
	}
	if len(own) == 0 {
		return selector
	}
	return labels.SelectorFromSet(own).Add(requirements...)
}
