package policy

import (
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file keeps a Pod off reserved nodes, within the limits on injected node affinity. Injection, the denial of a
// Pod and the warning about a class share it, so that they agree on those limits.

// maxExclusionValues limits the keys and values in the resulting node affinity. Validation could not prove the class of a Pod
// with many more; see nodeset.Budget.
const maxExclusionValues = 8000

// ExclusionAdvice tells an admin how to stay within the limits.
const ExclusionAdvice = "select each reserved pool by one label in nodeSelector"

// InjectExclusion passes the exclusion of the classes to inject, and returns its result. The error names a limit. Both
// results are nil if the Pod selects only nodes of those classes.
func (s *Snapshot) InjectExclusion(classes []*affinityclass.Class, inject func(*affinityclass.Class) (*affinityclass.Injection, error)) (*affinityclass.Injection, error) {
	outside, err := s.Exclusion(classes)
	if err != nil {
		return nil, err
	}

	added, err := inject(outside)
	if failure, ok := errors.AsType[*affinityclass.InjectionError](err); ok && !failure.Contradiction {
		return nil, fmt.Errorf("excluding them in each term exceeds the limit of %d node affinity terms", affinityclass.MaxInjectedTerms)
	}
	if added == nil {
		return nil, nil
	}
	if added.NodeAffinity != nil && countValues(added.NodeAffinity.After.NodeSelectorTerms) > maxExclusionValues {
		return nil, fmt.Errorf("excluding them exceeds the limit of %d node affinity keys and values", maxExclusionValues)
	}

	for _, class := range classes {
		added.ExcludedClasses = append(added.ExcludedClasses, class.Name())
	}
	return added, nil
}

// CheckExclusionLimits returns the limit that prevents keeping a Pod off the reserved classes that it reaches, or nil.
func (s *Snapshot) CheckExclusionLimits(reserved []*affinityclass.Class, pod *corev1.Pod) error {
	reached := affinityclass.ConstraintsOf(&pod.Spec).ReachedClasses(reserved, pod.Spec.Tolerations)
	_, err := s.InjectExclusion(reached, func(outside *affinityclass.Class) (*affinityclass.Injection, error) {
		return affinityclass.Inject(pod, outside)
	})
	return err
}

func countValues(terms []corev1.NodeSelectorTerm) (count int) {
	for _, term := range terms {
		count += len(term.MatchFields)
		for _, r := range term.MatchExpressions {
			count += 1 + len(r.Values)
		}
	}
	return count
}
