package inject

import (
	"errors"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

var errWrongNode = errors.New("the Pod may not use its node")

// pinnedAdditions returns the constraints to add to a Pod that is pinned to one node by name, or nil if it needs none.
//
// Validation checks a Pod's constraints, and the kubelet checks those against the node, so together they prove that
// the Pod may run there. Preferences and topology spread are left out, because the node is already chosen.
func pinnedAdditions(d *gather.Description, classes []*affinityclass.Class) (*affinityclass.Injection, error) {
	if !decide.NodeMatters(d) {
		return nil, nil // no class, restriction or reservation limits the Pod's nodes
	}

	// 1. Check that the Pod may use its node.
	node, err := d.Lookups.Node(d.PinnedNode)
	if err != nil {
		return nil, err
	}
	fit := decide.FitNode(d, node, classes)
	hasForbiddenClass := len(d.Forbidden) > 0 // its namespace may not use one of its classes
	if !fit.Usable() || hasForbiddenClass {
		return nil, errWrongNode
	}

	// 2. Start with the Pod's own classes, which all contain the node. Only these add tolerations, and only where
	// injection is on. Steps 3 and 4 extend toInject.
	toInject := usableOnly(d, fit.Inside)
	own, err := d.Additions(toInject)
	if err != nil {
		return nil, err
	}
	added := &affinityclass.Injection{}
	if own != nil && d.Injects {
		added.Tolerations = own.Tolerations
		added.ReplacedTolerations = own.ReplacedTolerations
	}

	// 3. If the Pod could still leave the allowed nodes, add an allowed class that contains the node.
	withOwn := d.Pod
	withOwn.Edit(own.Apply) // a nil injection changes nothing
	checks := affinityclass.NewChecker(withOwn.Spec.Constraints)
	if fit.AllowedClass != nil {
		if _, leaves := checks.Leaves(&d.NamespacePolicy.AllowedNodes); leaves {
			toInject = append(toInject, fit.AllowedClass)
		}
	}

	// Record the names now, because the entries of step 4 are not classes of the Pod.
	for _, class := range toInject {
		added.Classes = append(added.Classes, class.Name())
	}

	// 4. Exclude the reserved nodes that its tolerations could still reach.
	reached := withOwn.Spec.ReachedClasses(d.Reserved, withOwn.Spec.Tolerations)
	if len(reached) > 0 {
		toInject = append(toInject, affinityclass.ExcludeForNode(node, reached...))
	}
	for _, class := range reached {
		added.ExcludedClasses = append(added.ExcludedClasses, class.Name())
	}

	// 5. Take the node constraints of all those. Where injection is off, write them as node affinity: some
	// controllers, such as Longhorn's, delete a Pod whose nodeSelector differs from their own.
	if !d.Injects {
		for i, class := range toInject {
			toInject[i] = class.AsNodeAffinity()
		}
	}
	all, err := d.Additions(toInject)
	if err != nil {
		return nil, err
	}
	if all != nil {
		added.NodeSelector = all.NodeSelector
		added.NodeAffinity = all.NodeAffinity
		added.Requirements = all.Requirements
	}

	if added.NodeAffinity == nil && len(added.NodeSelector) == 0 && len(added.Tolerations) == 0 {
		return nil, nil
	}
	return added, nil
}

// recordNode returns a plan that changes no scheduling field. It only records that the Pod's author set
// spec.nodeName, which a stored Pod does not show.
func recordNode(d *gather.Description) Plan {
	if d.Pod.Spec.NodeName == "" {
		return Plan{Pod: d.Pod}
	}
	plan := Plan{Decided: true, Pod: d.Pod}
	setRecord(&plan.Pod, newRecord(d, &affinityclass.Injection{}))
	plan.Patch = schedulingPatch(&d.Pod, &plan.Pod)
	return plan
}
