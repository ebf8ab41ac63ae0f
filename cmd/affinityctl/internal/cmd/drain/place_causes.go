package drain

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
)

// This file explains why an evicted Pod or Machine finds no other node, or may find none. A surge.Place is its predicted
// destination.

// maxNamedHosts limits the nodes that a cause names.
const maxNamedHosts = 2

func isMachine(place *surge.Place) bool { return place.Request.Pod == nil }

// placeCauses returns what keeps an evicted Pod or Machine from another node, or may keep it.
func placeCauses(sim *surge.Report, predictor *disruption.Predictor, place *surge.Place) (causes []output.Cause) {
	name := place.Pod.String()
	if blocker := disruption.ReplacementBlocker(name, place.Request, place.Returns); blocker != nil {
		causes = append(causes, predictor.BlockerCause(blocker, place.Request))
		isPinned := place.Request.NodeName != ""
		if blocker.Reason == disruption.ReasonDenied || isPinned {
			return causes // that explains why no node fits
		}
	}

	if place.Node == "" {
		causes = append(causes, unplacedCause(sim, place))
	}

	if place.Preview.Doubtful() && !place.Nowhere() {
		causes = append(causes, disruption.MayNotFitCause(place.Preview.Object.Kind, name, strings.Join(place.Preview.Unknown(), "; ")))
	}
	return causes
}

// contentionCauses describes the Pods and Machines whose room the other evicted ones may take. drained is the cluster
// after the evictions.
func contentionCauses(sim *surge.Report, drained *placement.Overlay) (causes []output.Cause) {
	places := slices.Concat(sim.Elsewhere, sim.Machines)
	requests := output.MapSlice(places, func(place surge.Place) *placement.Request { return place.Request })
	for i := range places {
		place, others := &places[i], slices.Delete(slices.Clone(requests), i, i+1)
		if !drained.Assured(place.Request, others) {
			causes = append(causes, disruption.MayNotFitCause(place.Preview.Object.Kind, place.Pod.String(), "whether it fits depends on where the other evicted Pods go"))
		}
	}
	return causes
}

// unplacedCause describes a Pod or Machine that found no node, with the kind of new node that would help.
func unplacedCause(sim *surge.Report, place *surge.Place) output.Cause {
	cause := disruption.NoPlaceCause(place.Pod.String(), place.Preview, place.Possible)
	unusable := findUnusableHosts(sim, place)

	// 1. The placeholder is large enough for all evicted Pods. If this Pod can use each node that fits the placeholder,
	// there is room, and the simulation has only placed the Pods badly.
	fitsWithPlaceholder := len(sim.Size().Absorb) > 0 && len(unusable) == 0
	if fitsWithPlaceholder && !place.Nowhere() && !isMachine(place) {
		cause.Severity, cause.Reason = output.Uncertain, disruption.ReasonMayNotFit
		cause.Details = []string{"It fits wherever the placeholder fits, but only if the scheduler packs the Pods well."}
		return cause
	}

	// 2. Say whether a new node would help. sim.New is one of the drained node's type, and sim.Types has the other types.
	rejection := rejectionBy(sim.New, place)
	otherType := slices.IndexFunc(sim.Types, func(node *surge.Twin) bool { return rejectionBy(node, place) == nil })
	switch {
	case rejection == nil:
		cause.Fixes = disruption.AddNodeFix("of the same type")
	case otherType >= 0:
		cause.Fixes = disruption.AddNodeFix("of type " + sim.Types[otherType].Type)
	case slices.ContainsFunc(cause.Obstacles, func(o output.Obstacle) bool { return o.Stage == rejection.Stage }):
		cause.Details = []string{"A new node would not help either."} // the cause already has the reason
	default:
		cause.Details = []string{"A new node would not help either: " + rejection.Summary()}
		cause.Fixes = advise.ForStage(rejection.Stage)
	}

	if len(unusable) > 0 {
		nodes := output.MapSlice(unusable, func(host unusableHost) string { return host.node })
		cause.Details = append(cause.Details, "Nodes that fit only the placeholder: "+output.Some(nodes, maxNamedHosts))
	}

	// 3. Offer a flag that could change the result.
	switch {
	case rejection == nil && len(unusable) > 0:
		cause.Option, _ = wholeNodeOption(sim, place)
	case rejection != nil && rejection.Stage == placement.StageTaints && len(sim.Marks) > 0:
		cause.Option = output.Note{Text: "if a new node lacks that taint, name it", Flag: "--maintenance-taint", Value: sim.Marks[0]}
	}
	return cause
}

// rejectionBy returns why a new node rejects an evicted Pod or Machine, or nil if it fits.
func rejectionBy(node *surge.Twin, place *surge.Place) *placement.Reason {
	refusals := node.Refused
	if isMachine(place) {
		refusals = node.Machines
	}
	for _, refused := range refusals {
		if refused.Pod == place.Pod {
			return refused.Reason
		}
	}
	return nil
}
