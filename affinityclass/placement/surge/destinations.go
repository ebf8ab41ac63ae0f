package surge

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file predicts the node to which each Pod or Kairon Machine (a virtual machine) moves when
// its node is drained.

// Place is the predicted destination of an evicted Pod or Machine among the remaining nodes.
type Place struct {
	Pod  types.NamespacedName
	Node string // empty if no node fits next to the other evicted Pods
	// Possible is set if Node is empty. It lists the nodes that might fit if the other Pods were
	// placed differently. It is empty if no node can fit or a quota rejects the Pod.
	Possible []string
	Preview  *placement.Preview
	// Request is the Pod or Machine that replaces the evicted one.
	Request *placement.Request
	// Returns is true if the replacement can end up on the drained node. See the function Returns.
	Returns bool
}

// Nowhere reports whether no node fits the Pod, wherever the other Pods go.
func (p *Place) Nowhere() bool { return p.Node == "" && len(p.Possible) == 0 }

// OverQuota returns the reason why a quota rejects the Pod, or nil.
func (p *Place) OverQuota() *placement.Reason {
	for _, stage := range p.Preview.Stages {
		if stage.Name == placement.StageQuota && len(stage.Dropped) > 0 {
			return stage.Dropped[0].Reason
		}
	}
	return nil
}

// Class returns the scope of the reasons for which the Pod is rejected; it is unrelated to AffinityClass. It is
// NodeLevel if some node rejects the Pod for a node-level reason and no quota rejects it, and Coarser otherwise.
func (p *Place) Class() Class {
	if p.OverQuota() != nil {
		return Coarser
	}
	for _, stage := range p.Preview.Stages {
		for _, drop := range stage.Dropped {
			if Classify(drop.Reason) == NodeLevel {
				return NodeLevel
			}
		}
	}
	return Coarser
}

// placeEvicted places the evicted Pods and Machines on the remaining nodes, one at a time. It stores the
// results in Report.Elsewhere and Report.Machines.
func (a *auditor) placeEvicted() {
	names, all := a.allEvicted()
	places := make([]Place, len(all))
	for _, preview := range a.drained.Rank(all, placement.Options{Retry: true, Preempt: true}) {
		place := Place{Pod: names[preview.Index], Node: preview.Assumed(), Preview: preview, Request: all[preview.Index]}
		place.Returns = Returns(place.Request, a.candidate.Node.Name)

		// A Pod that found no node might still fit if the other Pods were placed differently.
		foundNoNode := place.Node == ""
		if foundNoNode && place.OverQuota() == nil {
			others := slices.Delete(slices.Clone(all), preview.Index, preview.Index+1)
			place.Possible = a.drained.Possible(all[preview.Index], others)
		}
		places[preview.Index] = place
	}

	// allEvicted lists the Pods first, and a.requests has one entry for each Pod.
	a.report.Elsewhere = places[:len(a.requests)]
	a.report.Machines = places[len(a.requests):]
}

// allEvicted returns the names and requests of the evicted Pods, followed by the Machines.
func (a *auditor) allEvicted() ([]types.NamespacedName, []*placement.Request) {
	names := slices.Concat(a.report.Leaving, a.machines)
	all := slices.Clone(a.requests)
	for _, machine := range a.machines {
		all = append(all, a.Survey.machines[machine])
	}
	return names, all
}

// Stranded returns the Pods and Machines that fit on no existing node and on no new node of any
// type. Typical causes are a node name, a local volume or a quota.
func (r *Report) Stranded() []Refused {
	pods := r.strandedAmong(r.Elsewhere, func(t *Twin) []Refused { return t.Refused })
	machines := r.strandedAmong(r.Machines, func(t *Twin) []Refused { return t.Machines })
	return append(pods, machines...)
}

// strandedAmong returns the stranded Pods or the stranded Machines. places holds their destinations, and
// refusedBy returns those of them that a Twin, which is a hypothetical new node, rejects.
//
// It starts from those that r.New, a new node of the drained node's type, rejects. It then drops each that may fit
// on an existing node, or fits on one of the r.Types.
func (r *Report) strandedAmong(places []Place, refusedBy func(*Twin) []Refused) []Refused {
	return slices.DeleteFunc(slices.Clone(refusedBy(r.New)), func(refused Refused) bool {
		fitsNoExistingNode := slices.ContainsFunc(places, func(p Place) bool { return p.Pod == refused.Pod && p.Nowhere() })
		fitsAnotherType := slices.ContainsFunc(r.Types, func(t *Twin) bool {
			return !slices.ContainsFunc(refusedBy(t), func(other Refused) bool { return other.Pod == refused.Pod })
		})
		return !fitsNoExistingNode || fitsAnotherType
	})
}

// Equals returns the evicted Pods that cannot preempt the placeholder, because their priority is
// not higher.
func (r *Report) Equals() []types.NamespacedName {
	if r.Placeholder == nil {
		return nil
	}

	var all []types.NamespacedName
	for i := range r.Elsewhere {
		if place := &r.Elsewhere[i]; place.Preview.Priority <= r.Size().Priority {
			all = append(all, place.Pod)
		}
	}
	return all
}
