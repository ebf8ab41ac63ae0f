package inject

import (
	"errors"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

var errWrongNode = errors.New("the Pod may not use its node")

// pinnedAdditions returns the constraints that prove that a pinned Pod may run on its node: those of its
// classes, of an allowed class, and against the exclusive classes whose taints it tolerates. Preferences
// and spread have no use here. Tolerations are added only where injection is on.
func pinnedAdditions(d *gather.Description, classes []*affinityclass.Class) (*affinityclass.Injection, error) {
	if !decide.NodeMatters(d) {
		return nil, nil
	}
	node, err := d.Lookups.Node(d.PinnedNode)
	if err != nil {
		return nil, err
	}
	fit := decide.FitNode(d, node, classes)
	if !fit.Usable() || len(d.Forbidden) > 0 {
		return nil, errWrongNode
	}

	// Find out what the Pod's own classes leave unproven.
	proof := usableOnly(d, fit.Inside)
	own, err := d.Additions(proof)
	if err != nil {
		return nil, err
	}
	added := &affinityclass.Injection{}
	if own != nil && d.Injects {
		added.Tolerations, added.ReplacedTolerations = own.Tolerations, own.ReplacedTolerations
	}
	after := d.Pod
	decoded.Edit(&after, own.Apply)
	constraints := affinityclass.Ask(after.Spec.Constraints)
	if fit.FenceClass != nil {
		if _, leaves := constraints.Leaves(&d.Tenancy.Fence); leaves {
			proof = append(proof, fit.FenceClass)
		}
	}
	for _, class := range proof {
		added.Classes = append(added.Classes, class.Name())
	}
	for _, class := range d.Reserved {
		if _, intrudes := constraints.Intrudes(class, after.Spec.Tolerations); intrudes {
			proof = append(proof, class.Complement(node))
		}
	}

	if !d.Injects { // some controllers, such as Longhorn's, delete a Pod whose nodeSelector differs from their own
		for i, class := range proof {
			proof[i] = class.AsNodeAffinity()
		}
	}
	all, err := d.Additions(proof)
	if err != nil {
		return nil, err
	}
	if all != nil {
		added.NodeSelector, added.NodeAffinity, added.Requirements = all.NodeSelector, all.NodeAffinity, all.Requirements
	}
	if added.NodeAffinity == nil && len(added.NodeSelector)+len(added.Tolerations) == 0 {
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
