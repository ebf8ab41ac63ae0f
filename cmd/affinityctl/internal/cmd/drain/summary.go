package drain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file decides whether a node can be drained. That depends on where the evicted Pods fit, which gives the causes.
// The headline and the exit status follow from those. The placeholder is optional, so its faults are only notes.

// maxNamedHosts limits the nodes that a remark about the placeholder names.
const maxNamedHosts = 2

// conclude sets Certain, and the headline and causes of the Summary. drained is the cluster after the evictions. unread
// describes the missing input that could block the drain.
func (r *Report) conclude(sim *surge.Report, drained *placement.Overlay, predictor *disruption.Predictor, unread []string) {
	var causes []output.Cause
	for _, pod := range r.Unmanaged {
		causes = append(causes, disruption.UnmanagedCause(pod))
	}
	for _, place := range slices.Concat(sim.Elsewhere, sim.Machines) {
		causes = append(causes, placeCauses(sim, predictor, &place)...)
	}
	previews := map[string]*placement.Preview{}
	for i := range sim.Elsewhere {
		previews[sim.Elsewhere[i].Pod.String()] = sim.Elsewhere[i].Preview
	}
	causes = append(causes, disruption.PreemptionCauses(previews)...)
	causes = slices.Concat(causes, output.MapSlice(r.Unreplaced, disruption.Unreplaced.Cause), output.MapSlice(r.Budgets, disruption.Budget.Cause), disruption.UnreadCauses(unread))

	// If a placeholder cannot secure room for the Pods, one simulated order is not enough. They must fit in every order.
	r.cautions = slices.Concat(unreservedNotes(sim), unusableNodeNotes(sim))
	if len(r.cautions) > 0 && !slices.ContainsFunc(causes, stopsDrain) {
		causes = append(causes, contentionCauses(sim, drained)...)
	}

	r.Certain = !slices.ContainsFunc(causes, stopsDrain)
	r.Summary.Causes = disruption.GroupCauses(causes)
	r.Summary.Headline = r.headline()
}

// stopsDrain reports whether a cause blocks a drain or makes it uncertain.
func stopsDrain(c output.Cause) bool { return c.Severity != output.Harmless }

func (r *Report) headline() string {
	subject := "The drain of " + r.Candidate
	causes := r.Summary.Causes

	switch {
	case !r.Certain && causes[0].Severity == output.Blocking:
		return disruption.Headline(subject+" is blocked: ", causes)
	case !r.Certain:
		return disruption.Headline(subject+" is uncertain: ", causes)
	case len(r.Elsewhere)+len(r.Machines) == 0:
		return subject + " can go ahead: no Pod needs to move."
	}
	return subject + " can go ahead: " + disruption.CountMovers(len(r.Elsewhere), len(r.Machines)) + ", and there is room."
}

// placeCauses returns what keeps an evicted Pod or Machine from another node, or may keep it.
func placeCauses(sim *surge.Report, predictor *disruption.Predictor, place *surge.Place) (causes []output.Cause) {
	name := place.Pod.String()
	if blocker := disruption.ReplacementBlocker(name, place.Request, place.Returns); blocker != nil {
		causes = append(causes, predictor.BlockerCause(blocker, place.Request))
		if blocker.Reason == disruption.ReasonDenied || place.Request.NodeName != "" {
			return causes // that explains why no node fits
		}
	}

	if place.Node == "" {
		hosts, _ := findRefusingHosts(sim, place)
		causes = append(causes, unplacedCause(sim, place, hosts))
	}

	if place.Preview.Doubtful() && !place.Nowhere() {
		causes = append(causes, disruption.MayNotFitCause(place.Preview.Object.Kind, name, strings.Join(place.Preview.Unknown(), "; ")))
	}
	return causes
}

// contentionCauses describes the Pods and Machines whose room the other evicted ones may take.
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

// findRefusingHosts returns the nodes that fit the placeholder but not an evicted Pod, and the reason of each.
func findRefusingHosts(sim *surge.Report, place *surge.Place) (hosts []string, refusals []surge.Refused) {
	if isMachine(place) {
		return nil, nil
	}

	for _, host := range sim.Hosts {
		_, fitsPlaceholder := slices.BinarySearch(sim.Size().Absorb, host.Node)
		at := slices.IndexFunc(host.Refused, func(r surge.Refused) bool { return r.Pod == place.Pod })
		if fitsPlaceholder && at >= 0 {
			hosts = append(hosts, host.Node)
			refusals = append(refusals, host.Refused[at])
		}
	}
	return hosts, refusals
}

func isMachine(place *surge.Place) bool { return place.Request.Pod == nil }

// unplacedCause describes a Pod or Machine that found no node, with the kind of new node that would help.
func unplacedCause(sim *surge.Report, place *surge.Place, refusingHosts []string) output.Cause {
	cause := disruption.NoPlaceCause(place.Pod.String(), place.Preview, place.Possible)
	if fitsWithTheOthers := len(sim.Size().Absorb) > 0 && len(refusingHosts) == 0; fitsWithTheOthers && !place.Nowhere() && !isMachine(place) {
		cause.Severity, cause.Reason = output.Uncertain, disruption.ReasonMayNotFit
		cause.Details = []string{"It fits wherever the placeholder fits, but only if the scheduler packs the Pods well."}
		return cause
	}

	// refusal returns why a new node rejects the Pod or Machine, or nil.
	refusal := func(twin *surge.Twin) *placement.Reason {
		refused := twin.Refused
		if isMachine(place) {
			refused = twin.Machines
		}
		if at := slices.IndexFunc(refused, func(r surge.Refused) bool { return r.Pod == place.Pod }); at >= 0 {
			return refused[at].Reason
		}
		return nil
	}
	reason := refusal(sim.New)
	otherType := slices.IndexFunc(sim.Types, func(twin *surge.Twin) bool { return refusal(twin) == nil })

	switch {
	case reason == nil:
		cause.Fixes = disruption.AddNodeFix("of the same type")
		if len(refusingHosts) > 0 {
			cause.Option = wholeNodeOption(sim, place.Pod.String())
		}
	case otherType >= 0:
		cause.Fixes = disruption.AddNodeFix("of type " + sim.Types[otherType].Type)
	case slices.ContainsFunc(cause.Obstacles, func(o output.Obstacle) bool { return o.Stage == reason.Stage }):
		cause.Details = []string{"A new node would not help either."}
	default:
		cause.Details = []string{"A new node would not help either: " + reason.Summary()}
		cause.Fixes = []fix.Fix{advise.FixForStage(reason.Stage)}
	}

	if len(refusingHosts) > 0 {
		cause.Details = append(cause.Details, "Nodes that fit only the placeholder: "+output.Some(refusingHosts, maxNamedHosts))
	}
	if reason != nil && reason.Stage == placement.StageTaints && len(sim.Marks) > 0 {
		cause.Option = output.Note{Text: "if a new node lacks that taint, name it", Flag: "--maintenance-taint", Value: sim.Marks[0]}
	}
	return cause
}

// unusableNodeNotes describes the Pods that fit on some node, but not on all that fit the placeholder.
func unusableNodeNotes(sim *surge.Report) (notes []output.Note) {
	type conflict struct{ pod, node, reason, remedy string }
	var conflicts []conflict
	var option output.Note
	for i := range sim.Elsewhere {
		place := &sim.Elsewhere[i]
		hosts, refusals := findRefusingHosts(sim, place)
		if place.Node == "" || len(hosts) == 0 { // unplacedCause describes a Pod without a node
			continue
		}

		option = cmp.Or(option, wholeNodeOption(sim, place.Pod.String()))
		for j, host := range hosts {
			first := slices.IndexFunc(refusals, func(r surge.Refused) bool { return r.Reason.Stage == refusals[j].Reason.Stage })
			conflicts = append(conflicts, conflict{place.Pod.String(), host, describeReason(refusals[first].Reason), sim.Remedy(&refusals[first])})
		}
	}

	for _, same := range output.GroupBy(conflicts, func(c conflict) string { return c.reason + c.remedy }) {
		pods := sets.List(sets.New(output.MapSlice(same, func(c conflict) string { return c.pod })...))
		nodes := sets.List(sets.New(output.MapSlice(same, func(c conflict) string { return c.node })...))
		notes = append(notes, output.Note{
			Text:   output.ListBetween("if you create a placeholder, it may reserve a node that ", pods, " cannot use"),
			Detail: output.ListBetween(same[0].reason+" rules out ", nodes, "; "+same[0].remedy),
		})
	}
	if option.Text != "" {
		option.Text = "for a placeholder on a node that the Pods can use, " + option.Text
		notes = append(notes, option)
	}
	return notes
}

// describeReason names the constraint behind a filter failure, in words that hold for all nodes that fail that filter.
func describeReason(reason *placement.Reason) string {
	switch {
	case reason.Stage == placement.StageResources:
		return "a lack of free " + reason.Short[0].Resource
	case reason.Stage != placement.StageAntiAffinity || reason.TopologyKey == "":
		return fmt.Sprintf("%q", reason.Summary())
	}

	scope := strings.TrimPrefix(strings.TrimPrefix(reason.TopologyKey, "topology."), corev1.ResourceDefaultNamespacePrefix)
	if reason.Existing {
		return "the " + scope + " anti-affinity of other Pods"
	}
	return "its " + scope + " anti-affinity"
}

// wholeNodeOption recommends a whole-node placeholder, if every node that fits one would also fit the Pod.
func wholeNodeOption(sim *surge.Report, pod string) output.Note {
	whole := sim.WholeNode
	isPossible := sim.Mode != surge.WholeNode && whole.Reserves() && whole.OverQuota == nil && whole.Headroom != surge.InsufficientHeadroom
	newNodeFits := len(whole.Absorb) > 0 || len(sim.New.Refused) == 0
	if !isPossible || !newNodeFits || slices.Contains(keyStrings(whole.Unplaced), pod) {
		return output.Note{}
	}

	if len(whole.Absorb) == 0 {
		return output.Note{Text: "if an autoscaler adds nodes, reserve a whole one", Flag: "--whole-node"}
	}
	return output.Note{Text: "reserve a whole node", Flag: "--whole-node"}
}

// unreservedNotes says why no capacity can be reserved. A denial is not among the reasons, because the user can choose
// another namespace.
func unreservedNotes(sim *surge.Report) []output.Note {
	var texts []string
	size := sim.Size()
	for _, refused := range size.Refused {
		texts = append(texts, fmt.Sprintf("the placeholder cannot request %s: the node has none left beside its DaemonSet and static Pods", refused.Resource))
	}
	if size.OverQuota != nil {
		texts = append(texts, "the placeholder exceeds a quota, so even a new node would not help: "+size.OverQuota.String())
	}
	if size.Headroom == surge.InsufficientHeadroom && len(size.Absorb) == 0 {
		texts = append(texts, exceededLimitNote(size))
	}
	return output.NewNotes(texts)
}

// placeholderNotes returns what the user should know before creating the placeholder.
func (r *Report) placeholderNotes(sim *surge.Report, predictor *disruption.Predictor) (notes []output.Note) {
	if len(r.Machines) > 0 {
		notes = output.NewNotes([]string{"move the Machines yourself: kubectl drain does not move them, and a placeholder reserves nothing for them"})
	}
	if r.Placeholder == nil {
		return notes
	}
	if denied := r.Placeholder.Denied; denied != "" {
		return append(notes, predictor.DeniedPlaceholderNote(denied))
	}

	for _, n := range r.Narrowing {
		excludes := " " + n.Label + "=" + n.Value + " excludes "
		isUseful := func(p surge.Place) bool {
			return p.Pod.String() != n.BoundBy && slices.ContainsFunc(p.Preview.Candidates, func(c placement.Candidate) bool { return slices.Contains(n.Excluded, c.Node) })
		}

		switch {
		case len(n.Excluded) == 0:
		case n.BoundBy != "" && len(r.Absorb) == 0 && slices.ContainsFunc(sim.Elsewhere, isUseful):
			notes = append(notes, output.Note{Text: output.ListBetween("the label"+excludes, n.Excluded, "; "+n.BoundBy+" needs it, but other Pods do not; ignore it"), Flag: "--no-require-same"})
		case n.BoundBy != "":
		case n.Required:
			notes = append(notes, output.Note{Text: output.ListBetween("requiring"+excludes, n.Excluded, "; a new node needs that label too")})
		case r.WholeNode:
			text := output.ListBetween("if new nodes always have "+n.Label+"="+n.Value+", exclude ", n.Excluded, "")
			notes = append(notes, output.Note{Text: text, Flag: "--require-same", Value: n.Label})
		}
	}
	if len(sim.Equals()) > 0 {
		notes = append(notes, output.Note{Text: "delete the placeholder before the drain, or give it a low priority", Flag: "--priority-class"})
	}
	return notes
}
