package compare

import (
	"reflect"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports custom workloads that have neither a known template nor a Pod to evaluate. A custom workload is
// a custom resource from which an operator creates Pods.

// customPolicy is the policy that applies to the Pods of a custom workload.
type customPolicy struct {
	assessment Assessment // of a Pod without constraints
	mode       policy.Mode
	limit      nodelimit.Limit
}

// AddCustom adds a custom workload without Pods. evaluate returns the verdict on a Pod of it that has no constraints.
func (s *Side) AddCustom(c *inventory.Cluster, workload inventory.Object, evaluate func() review.Verdict) {
	// There is nothing to evaluate if the namespace is not governed, or was not read.
	if effect := admit.Ungoverned(c, workload.Namespace); effect != nil {
		s.custom[workload] = customPolicy{assessment: Assessment{Verdict: effect.Verdict}}
		return
	}

	v := evaluate()
	limit := c.LimitOf(workload.Namespace, &v)
	assessment := assessVerdict(admit.Governed(&v), &v)
	assessment.Details = &Details{fields: s.fieldsOf(limit)}
	s.custom[workload] = customPolicy{assessment: assessment, mode: c.Settings(workload.Namespace).Mode, limit: limit}
}

// compareCustom returns the change for a custom workload, or nil if the change does not concern it. There is no Pod
// to evaluate, so the result of any Change that it returns is unknown. was and is are the workload's policies
// before and after the change.
func compareCustom(workload inventory.Object, was, is customPolicy, nodes []inventory.NodeChange) *Change {
	losesNode := slices.ContainsFunc(nodes, func(node inventory.NodeChange) bool {
		if node.Before == nil || !is.limit.HasClasses() || !is.limit.Has(node.Before) {
			return false // the node is new, or was not in a class of the workload
		}
		// The node is deleted, leaves the class, or changes its spec, which holds its taints and its cordon.
		return node.After == nil || !is.limit.Has(node.After) || !reflect.DeepEqual(node.Before.Spec, node.After.Spec)
	})

	sameSelector := func(a, b *affinityclass.Class) bool { return encodeSelector(a) == encodeSelector(b) }
	sameLimit := was.limit.String() == is.limit.String() && slices.EqualFunc(was.limit.Classes, is.limit.Classes, sameSelector)
	samePolicy := was.assessment.equivalent(&is.assessment) && was.mode == is.mode && sameLimit
	isUnaffected := samePolicy && !losesNode
	if isUnaffected || is.assessment.Verdict == review.NotGoverned {
		return nil
	}

	change := &Change{
		Object:   workload,
		Workload: workload,
		Release:  inventory.ReleaseName(is.assessment.Release),
		Before:   Assessment{Verdict: review.Unknown, Class: was.assessment.Class},
		After:    Assessment{Verdict: review.Unknown, Class: is.assessment.Class},
	}
	change.setDoubt("the change affects its class or namespace, but it has no Pods to evaluate, and the Pod template of a " + workload.Kind + " cannot be read")
	return change
}
