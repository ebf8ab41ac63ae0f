package drain

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file writes the notes about the placeholder, which is the idle Pod that reserves capacity for the evicted Pods.

// placeholderCautions says why the placeholder may not reserve room that the evicted Pods can use.
func placeholderCautions(sim *surge.Report) []output.Note {
	return slices.Concat(unreservedNotes(sim), unusableHostNotes(sim))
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

// unusableHost is a node that fits the placeholder, but rejects an evicted Pod.
type unusableHost struct {
	node    string
	refusal surge.Refused
}

// findUnusableHosts returns the unusable hosts of an evicted Pod. A Machine has none, because the placeholder reserves
// nothing for it.
func findUnusableHosts(sim *surge.Report, place *surge.Place) (unusable []unusableHost) {
	if isMachine(place) {
		return nil
	}

	for _, host := range sim.Hosts {
		_, fitsPlaceholder := slices.BinarySearch(sim.Size().Absorb, host.Node)
		at := slices.IndexFunc(host.Refused, func(r surge.Refused) bool { return r.Pod == place.Pod })
		if fitsPlaceholder && at >= 0 {
			unusable = append(unusable, unusableHost{host.Node, host.Refused[at]})
		}
	}
	return unusable
}

// unusableHostNotes describes the Pods that have found a node, but cannot use every node that fits the placeholder.
// unplacedCause describes those that have found none.
func unusableHostNotes(sim *surge.Report) (notes []output.Note) {
	// 1. List each pair of a Pod and a node that it cannot use.
	type conflict struct{ pod, node, reason, remedy string }
	var conflicts []conflict
	var affected []*surge.Place
	for _, place := range sim.Elsewhere {
		hosts := findUnusableHosts(sim, &place)
		if place.Node == "" || len(hosts) == 0 {
			continue
		}

		affected = append(affected, &place)
		for _, host := range hosts {
			// The nodes that fail the same filter share the wording of the first, so that they end up in one note.
			failsSameFilter := func(other unusableHost) bool { return other.refusal.Reason.Stage == host.refusal.Reason.Stage }
			refusal := &hosts[slices.IndexFunc(hosts, failsSameFilter)].refusal
			conflicts = append(conflicts, conflict{place.Pod.String(), host.node, describeReason(refusal.Reason), sim.Remedy(refusal)})
		}
	}

	// 2. Write one note for each reason.
	for _, same := range output.GroupBy(conflicts, func(c conflict) string { return c.reason + c.remedy }) {
		pods := sets.List(sets.New(output.MapSlice(same, func(c conflict) string { return c.pod })...))
		nodes := sets.List(sets.New(output.MapSlice(same, func(c conflict) string { return c.node })...))
		notes = append(notes, output.Note{
			Text:   output.ListBetween("if you create a placeholder, it may reserve a node that ", pods, " cannot use"),
			Detail: output.ListBetween(same[0].reason+" rules out ", nodes, "; "+same[0].remedy),
		})
	}

	// 3. Recommend --whole-node once, if it helps any of the Pods.
	for _, place := range affected {
		if option, helps := wholeNodeOption(sim, place); helps {
			option.Text = "for a placeholder on a node that the Pods can use, " + option.Text
			return append(notes, option)
		}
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

// wholeNodeOption recommends a whole-node placeholder. It returns false unless one can be created, and every node that
// fits it would also fit the evicted Pod.
func wholeNodeOption(sim *surge.Report, place *surge.Place) (output.Note, bool) {
	whole := sim.WholeNode
	canBeCreated := whole.Reserves() && whole.OverQuota == nil && whole.Headroom != surge.InsufficientHeadroom
	if sim.Mode == surge.WholeNode || !canBeCreated || slices.Contains(whole.Unplaced, place.Pod) {
		return output.Note{}, false
	}

	fitsExistingNode := len(whole.Absorb) > 0
	newNodeFitsAllPods := len(sim.New.Refused) == 0
	switch {
	case fitsExistingNode:
		return output.Note{Text: "reserve a whole node", Flag: "--whole-node"}, true
	case newNodeFitsAllPods:
		return output.Note{Text: "if an autoscaler adds nodes, reserve a whole one", Flag: "--whole-node"}, true
	}
	return output.Note{}, false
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

	notes = append(notes, r.narrowingNotes(sim)...)
	if cannotPreempt := sim.Equals(); len(cannotPreempt) > 0 {
		notes = append(notes, output.Note{Text: "delete the placeholder before the drain, or give it a low priority", Flag: "--priority-class"})
	}
	return notes
}

// narrowingNotes describes the labels of the drained node that keep the placeholder off other nodes, or could do so.
func (r *Report) narrowingNotes(sim *surge.Report) (notes []output.Note) {
	for _, n := range r.Narrowing {
		if len(n.Excluded) == 0 {
			continue
		}
		label := n.Label + "=" + n.Value

		switch {
		case n.BoundBy != "": // the placeholder requires the label because an evicted Pod does
			placeholderFitsNowhere := len(r.Absorb) == 0
			if placeholderFitsNowhere && excludesNodeOfOtherPod(sim, n) {
				text := output.ListBetween("the label "+label+" excludes ", n.Excluded, "; "+n.BoundBy+" needs it, but other Pods do not; ignore it")
				notes = append(notes, output.Note{Text: text, Flag: "--no-require-same"})
			}
		case n.Required:
			text := output.ListBetween("requiring "+label+" excludes ", n.Excluded, "; a new node needs that label too")
			notes = append(notes, output.Note{Text: text})
		case r.WholeNode:
			text := output.ListBetween("if new nodes always have "+label+", exclude ", n.Excluded, "")
			notes = append(notes, output.Note{Text: text, Flag: "--require-same", Value: n.Label})
		}
	}
	return notes
}

// excludesNodeOfOtherPod reports whether a label that one evicted Pod requires excludes a node that another could use.
func excludesNodeOfOtherPod(sim *surge.Report, n Narrowing) bool {
	isExcluded := func(c placement.Candidate) bool { return slices.Contains(n.Excluded, c.Node) }
	return slices.ContainsFunc(sim.Elsewhere, func(place surge.Place) bool {
		return place.Pod.String() != n.BoundBy && slices.ContainsFunc(place.Preview.Candidates, isExcluded)
	})
}
