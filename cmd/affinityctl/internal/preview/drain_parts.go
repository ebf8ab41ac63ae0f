package preview

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// The verdicts on a Pod.
const (
	accepted  = "Accepted"
	refused   = "Refused"
	placed    = "Placed"
	perhaps   = "MayBePlaced"
	contended = "Contended"
	nowhere   = "Nowhere"
)

// absorbing are the hosts that could take the placeholder of the report's size.
func (r *Drain) absorbing() []surge.Host {
	names := r.audit.Size().Absorb
	var hosts []surge.Host
	for _, host := range r.audit.Hosts {
		if _, ok := slices.BinarySearch(names, host.Node); ok {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// host lists every Pod that leaves.
func (r *Drain) host(h surge.Host) Host {
	why := make(map[types.NamespacedName]surge.Refused, len(h.Refused))
	for _, refused := range h.Refused {
		why[refused.Pod] = refused
	}
	host := Host{Node: h.Node, Pods: make([]Pod, 0, len(r.audit.Leaving))}
	for i, key := range r.audit.Leaving {
		pod := Pod{Pod: r.Reschedulable[i], Verdict: accepted}
		if because, ok := why[key]; ok {
			pod = refusedPod(because)
		}
		host.Pods = append(host.Pods, pod)
	}
	return host
}

func refusedPod(r surge.Refused) Pod {
	return Pod{r.Pod.String(), refused, r.Reason.Stage, r.Reason.String(), r.Class, blocking(r.Reason), r.Reason.Term}
}

func elsewhere(p surge.Place) Elsewhere {
	e := Elsewhere{Pod: p.Pod.String(), Verdict: placed, Node: p.Node}
	if p.Preview.Verdict == placement.MayFit {
		e.Verdict = perhaps
	}
	if p.Node != "" {
		return e
	}
	e.Verdict, e.Possible, e.Reasons, e.Class = contended, p.Possible, p.Preview.Reasons(), p.Class()
	if p.Nowhere() {
		e.Verdict = nowhere
	}
	for _, stage := range p.Preview.Stages {
		for _, drop := range stage.Dropped {
			e.Refusals = append(e.Refusals, Refusal{
				drop.Node, stage.Name, drop.Reason.String(), blocking(drop.Reason), drop.Reason.Term, surge.Classify(drop.Reason),
			})
		}
	}
	return e
}

func blocking(reason *placement.Reason) string {
	if reason.Blocking.Name == "" {
		return ""
	}
	return reason.Blocking.String()
}

func sized(s *surge.Size) Size {
	size := Size{Absorb: len(s.Absorb), Excluded: len(s.Excluded), Unplaced: names(s.Unplaced), Extra: quantities(s.Extra())}
	if !s.Reserves() {
		return size
	}
	size.Requests = quantities(s.Requests)
	if s.Headroom != "" {
		size.Headroom = &Headroom{s.Headroom, quantities(s.Short)}
	}
	return size
}

// boundBy is the Pod for which a label is required; empty for none.
func boundBy(a *surge.Report, label string) string {
	if pod, ok := a.Bound[label]; ok {
		return pod.String()
	}
	return ""
}

// unmodelled is what is not known of each Pod.
func unmodelled(a *surge.Report) []Unmodelled {
	found := []Unmodelled{}
	for _, u := range a.Unmodelled {
		found = append(found, Unmodelled{Pod: u.Pod.String(), What: list(u.What), Unread: u.Unread})
	}
	return found
}

// Covered says whether every Pod and Machine can go and has a place: a Pod on each host that could take the
// placeholder or, where none could, in the rest of the cluster; and no quota refuses
// it or the placeholder. A place that a Pod may have, as far as is known, is none.
func (r *Drain) Covered() bool {
	size := r.audit.Size()
	if slices.ContainsFunc(r.Budgets, func(b Budget) bool { return b.Stops }) || slices.ContainsFunc(r.Machines, func(e Elsewhere) bool { return e.Verdict != placed }) {
		return false
	}
	if size.Headroom == surge.InsufficientHeadroom && len(size.Absorb) == 0 {
		return false
	}
	if len(size.Refused) > 0 || len(size.Unplaced) > 0 || size.OverQuota != nil {
		return false
	}
	if slices.ContainsFunc(r.audit.Elsewhere, func(p surge.Place) bool { return p.OverQuota() != nil }) {
		return false // on the host of the placeholder as well
	}
	if slices.ContainsFunc(r.audit.Elsewhere, func(p surge.Place) bool { return p.Preview.Doubtful() }) {
		return false
	}
	if len(size.Absorb) > 0 {
		return true
	}
	return !slices.ContainsFunc(r.audit.Elsewhere, func(p surge.Place) bool { return p.Node == "" })
}

// newNode is how the Pods would fare on one.
func newNode(a *surge.Report) NewNode {
	takes := func(t *surge.Twin) int { return len(a.Leaving) - len(t.Refused) }
	n := NewNode{Takes: takes(a.New), Refused: each(a.New.Refused, refusedPod)}
	for _, t := range a.Types {
		n.Types = append(n.Types, NewType{t.Type, t.Like, takes(t), each(t.Refused, refusedPod)})
	}
	return n
}
