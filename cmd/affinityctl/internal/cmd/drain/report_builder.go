package drain

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file converts the result of a simulated drain to a Report. The placeholder is a Pod that reserves
// capacity for the evicted Pods. The simulation is a surge.Report, which is called sim here:
//
//	DrainSized, WholeNode  the placeholder in each of its two sizes; Size() returns the selected one
//	Size().Absorb          the existing nodes that fit that placeholder
//	Leaving                the evicted Pods
//	Elsewhere              their predicted destinations
//	Holds                  the PodDisruptionBudgets that block or slow the drain
//	Marks                  the taints that appear to mark the drained node for maintenance

// newReport converts the result of a simulation to a Report. modeClasses lists the AffinityClasses that selected
// whole-node mode, and is empty if a flag did. notes describes the missing input.
func newReport(sim *surge.Report, unreplaced []disruption.Unreplaced, modeClasses, notes []string) *Report {
	size := sim.Size()
	r := &Report{
		Candidate:     sim.Candidate,
		WholeNode:     sim.Mode == surge.WholeNode,
		Reschedulable: keyStrings(sim.Leaving),
		Clamped:       output.Quantities(size.Clamped),
		Refused:       output.MapSlice(size.Refused, newRefused),
		Blockers:      findBlockers(sim, unreplaced),
		Unreplaced:    append([]disruption.Unreplaced{}, unreplaced...),
		Absorb:        newHosts(sim),
		Excluded:      output.MapSlice(size.Excluded, func(e surge.Exclusion) Excluded { return Excluded{e.Node, e.Reason.String()} }),
		Elsewhere:     output.MapSlice(sim.Elsewhere, newElsewhere),
		Machines:      output.MapSlice(sim.Machines, newElsewhere),
		Stranded:      output.MapSlice(sim.Stranded(), refusedPod),
		NewNode:       newNodeResult(sim),
		Residuals:     output.MapSlice(sim.Residuals, func(r surge.Residual) Residual { return Residual(r) }),
		Narrowing: output.MapSlice(sim.Narrowings, func(n surge.Narrowing) Narrowing {
			return Narrowing{
				Label: n.Label, Value: n.Value, Required: n.Required, BoundBy: boundBy(sim, n.Label),
				Excluded: output.NonNil(n.Excluded), Hosts: n.Hosts, Price: n.Price(),
			}
		}),
		Compare:    Compare{newSize(sim.DrainSized), newSize(sim.WholeNode)},
		Budgets:    output.MapSlice(sim.Holds, disruption.NewBudget),
		Unmodelled: unmodelled(sim),
		Unmanaged:  keyStrings(sim.Unmanaged),
		Notes:      output.NonNil(slices.Concat(notes, caveats(sim), details(sim))),

		mode:        sim.Mode,
		modeClasses: modeClasses,
	}

	if sim.Placeholder != nil {
		r.Placeholder = &disruption.Placeholder{
			Name: sim.Placeholder.Name, Requests: output.Quantities(size.Requests), Tolerates: disruption.ToleratedTaints(sim.Placeholder),
			Denied: size.Denied,
		}
		r.placeholderPod, r.overQuota = sim.Placeholder, size.OverQuota != nil
	}
	r.addCapacityBlockers()
	return r
}

func keyStrings(keys []types.NamespacedName) []string {
	return output.MapSlice(keys, types.NamespacedName.String)
}

func newRefused(r surge.Refusal) Refused {
	limit := placement.Quantity(r.Resource, r.Limit)
	return Refused{string(r.Resource), limit.String(), r.String()}
}

// newHosts returns the nodes that fit the placeholder of the selected size.
func newHosts(sim *surge.Report) []Host {
	names := keyStrings(sim.Leaving)
	hosts := []Host{}
	for _, host := range sim.Hosts {
		// Hosts covers the placeholders of both sizes. Absorb is sorted, and covers only the selected size.
		if _, ok := slices.BinarySearch(sim.Size().Absorb, host.Node); ok {
			hosts = append(hosts, newHost(sim, host, names))
		}
	}
	return hosts
}

// newHost returns the result for every evicted Pod on h. names is sim.Leaving as strings, which all hosts share.
func newHost(sim *surge.Report, h surge.Host, names []string) Host {
	host := Host{Node: h.Node, Pods: make([]Pod, 0, len(names))}
	why := make(map[types.NamespacedName]surge.Refused, len(h.Refused))
	for _, refused := range h.Refused {
		why[refused.Pod] = refused
	}

	for i, key := range sim.Leaving {
		pod := Pod{Pod: names[i], Verdict: VerdictAccepted}
		if because, ok := why[key]; ok {
			pod = refusedPod(because)
		}
		host.Pods = append(host.Pods, pod)
	}
	return host
}

func refusedPod(r surge.Refused) Pod {
	return Pod{
		Pod: r.Pod.String(), Verdict: VerdictRefused, Stage: r.Reason.Stage, Reason: r.Reason.String(),
		Class: r.Class, Blocking: blocking(r.Reason), Term: r.Reason.Term,
	}
}

// newElsewhere converts the predicted destination of an evicted Pod or Machine.
func newElsewhere(p surge.Place) Elsewhere {
	e := Elsewhere{Pod: p.Pod.String(), Node: p.Node, Preempts: keyStrings(p.Preview.Victims)}
	isPlaced := p.Node != ""
	switch {
	case p.Nowhere():
		e.Verdict = disruption.VerdictNowhere
	case !isPlaced: // it might fit if the other Pods were placed differently
		e.Verdict = disruption.VerdictContended
	case p.Preview.Verdict == placement.MayFit || len(e.Preempts) > 0 || p.Returns: // Returns: it can end up on the drained node again
		e.Verdict = disruption.VerdictMayBePlaced
	default:
		e.Verdict = disruption.VerdictPlaced
	}
	if isPlaced {
		return e
	}

	// Explain why the Pod has no node.
	e.Possible = p.Possible
	e.Reasons = p.Preview.Reasons()
	e.Class = p.Class()
	for _, stage := range p.Preview.Stages {
		for _, drop := range stage.Dropped {
			e.Refusals = append(e.Refusals, Refusal{
				Node: drop.Node, Stage: stage.Name, Reason: drop.Reason.String(),
				Blocking: blocking(drop.Reason), Term: drop.Reason.Term, Class: surge.Classify(drop.Reason),
			})
		}
	}
	return e
}

// blocking returns the Pod that a filter failure blames for a conflict, or "" if it blames none.
func blocking(reason *placement.Reason) string {
	if reason.Blocking.Name == "" {
		return ""
	}
	return reason.Blocking.String()
}

func newSize(s *surge.Size) Size {
	size := Size{Absorb: len(s.Absorb), Excluded: len(s.Excluded), Unplaced: keyStrings(s.Unplaced), Extra: output.Quantities(s.Extra())}
	if !s.Reserves() {
		return size
	}
	size.Requests = output.Quantities(s.Requests)
	hasLimit := s.Headroom != "" // Headroom is set only if the user has given a resource limit
	if hasLimit {
		size.Headroom = &Headroom{s.Headroom, output.Quantities(s.Short)}
	}
	return size
}

// boundBy returns the evicted Pod that requires the label, or "" if none does.
func boundBy(sim *surge.Report, label string) string {
	if pod, ok := sim.Bound[label]; ok {
		return pod.String()
	}
	return ""
}

// unmodelled returns the unchecked constraints of each Pod.
func unmodelled(sim *surge.Report) []Unmodelled {
	found := []Unmodelled{}
	for _, u := range sim.Unmodelled {
		found = append(found, Unmodelled{Pod: u.Pod.String(), What: output.NonNil(u.What), Unread: u.Unread})
	}
	return found
}

// newNodeResult returns the result of placing the evicted Pods on a new node. A Twin is an empty node
// that is modelled on an existing one.
func newNodeResult(sim *surge.Report) NewNode {
	takes := func(t *surge.Twin) int { return len(sim.Leaving) - len(t.Refused) }
	n := NewNode{Takes: takes(sim.New), Refused: output.MapSlice(sim.New.Refused, refusedPod)}
	for _, t := range sim.Types {
		n.Types = append(n.Types, NewType{t.Type, t.Like, takes(t), output.MapSlice(t.Refused, refusedPod)})
	}
	return n
}

// caveats returns the notes about the simulation that every format shows.
func caveats(sim *surge.Report) (notes []string) {
	// PlaceholderNode is the node of a placeholder that an earlier run created, and Earlier is its name.
	if sim.PlaceholderNode != "" {
		notes = append(notes, fmt.Sprintf("Pod %s is already on %s: it is assumed to be this placeholder from an earlier run, and is ignored", sim.Earlier, sim.PlaceholderNode))
	}
	if unread := sim.Size().Unread; len(unread) > 0 {
		notes = append(notes, disruption.PlaceholderUnreadNote(unread))
	}
	for _, resource := range sim.Size().Unlimited() {
		notes = append(notes, fmt.Sprintf("no %s is reserved: the node does not report it, or has none left after its DaemonSets and static Pods", resource))
	}
	return notes
}

// details returns the notes that the Summary covers in other words, or that call for no action.
func details(sim *surge.Report) (notes []string) {
	size := sim.Size()
	if over := size.OverQuota; over != nil {
		notes = append(notes, fmt.Sprintf("the placeholder exceeds a ResourceQuota of its namespace: %s", over))
	}
	if size.Headroom == surge.InsufficientHeadroom {
		notes = append(notes, exceededLimitNote(size))
	}
	if len(sim.Marks) > 0 {
		notes = append(notes, "the placeholder does not tolerate these taints, which no other node has; a new node has them too, unless --maintenance-taint names them: "+output.JoinShort(sim.Marks))
	}
	if cannotPreempt := sim.Equals(); len(cannotPreempt) > 0 && size.Denied == "" {
		notes = append(notes, "delete the placeholder before you evict these Pods, or give it a lower priority with --priority-class, because they cannot preempt it: "+output.JoinShort(keyStrings(cannotPreempt)))
	}
	if len(sim.Terminating) > 0 {
		notes = append(notes, "terminating Pods are included, because they may be recreated: "+output.JoinShort(keyStrings(sim.Terminating)))
	}
	return notes
}

func exceededLimitNote(size *surge.Size) string {
	return "the placeholder exceeds the limit, so no node would be provisioned for it: " + output.FormatQuantities(output.Quantities(size.Short), "") + " short"
}
