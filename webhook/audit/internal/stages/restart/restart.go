// Package restart is the third stage of a scan. It predicts whether new Pods would be scheduled: triggers.go
// selects the workloads, and the placement engine restarts them together.
package restart

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// run holds the state of one call of Run.
type run struct {
	Simulator
	cluster *inventory.Cluster
	planner planner
	results Results
	plans   []*plan             // those that restart together
	inputs  []placement.Restart // one for each plan
}

// Run returns the Result of every Pod and template.
func Run(s Simulator) Results {
	r := &run{Simulator: s, cluster: s.Admitted.Cluster, planner: planner{s.Admitted}, results: Results{}}
	for _, w := range s.Admitted.Workloads {
		if doubt := pluginDoubt(r.cluster, w); doubt != "" {
			r.setDoubt(doubt, w.Items...)
		}
	}
	if unread := r.cluster.UnreadNodes(); unread != nil {
		r.doubtMoves(unread)
		return r.results
	}
	r.markUnbuildablePods()
	var unaffected, together []*plan
	for _, p := range r.planner.planAll() {
		if r.planner.isUnaffected(p) {
			unaffected = append(unaffected, p)
		} else {
			together = append(together, p)
		}
	}
	r.checkOwnConstraints(unaffected)
	r.restartTogether(together)

	stays := &Result{Outcome: Runs, Trigger: NotSimulated}
	for _, it := range s.Admitted.Items {
		result := r.results[it]
		switch {
		case result != nil && result.Failure != nil:
			result.Outcome = Pending
		case !s.Admitted.ReachesScheduler(it):
		case it.Governed && (it.Workload.Plugins().IsAssumed() || it.Workload.Plugins().Rejection != nil):
		case result == nil:
			r.results[it] = stays
		case result.Doubt == "":
			result.Outcome = Runs
		}
	}
	return r.results
}

func (r *run) resultOf(it *admit.Item) *Result {
	if r.results[it] == nil {
		r.results[it] = &Result{}
	}
	return r.results[it]
}

func (r *run) setDoubt(doubt string, items ...*admit.Item) {
	for _, it := range items {
		result := r.resultOf(it)
		result.Doubt = cmp.Or(result.Doubt, bounded.Shorten(doubt, 512))
	}
}

// doubtMoves marks the workloads that an adoption may move, if there are no nodes to place them on. Other
// scans report the unread nodes once.
func (r *run) doubtMoves(unread error) {
	if !r.cluster.Adoption {
		return
	}
	for _, p := range r.planner.planAll() {
		if p.trigger == Moves || p.trigger == Idle {
			r.setDoubt(unread.Error(), p.items()...)
		}
	}
}

// markUnbuildablePods marks the Pods and templates for which no next Pod can be built.
func (r *run) markUnbuildablePods() {
	for _, w := range r.Admitted.Workloads {
		if w.TooManyDaemonPods {
			r.setDoubt(placement.ErrTooMuch.Error(), w.Items[0])
		}
		for _, it := range w.Items {
			switch {
			case it.Needs != nil || it.Failure != nil || !it.Review.Next.Admits():
			case it.IsPod():
				r.setDoubt("the Pod is too large to read", it)
			case workload.Path(it.Templates.Owner.GroupKind) == "" && w.Pods == 0 && it.Injected:
				r.setDoubt("it has no Pods, and only its operator knows what they need", it)
			}
		}
	}
}

// buildInputs returns the plans that can be simulated, and the input for each. It marks the others as unknown.
func (r *run) buildInputs(plans []*plan) (valid []*plan, inputs []placement.Restart) {
	for _, p := range plans {
		input, err := r.inputOf(p, admit.WithPolicy)
		if err != nil {
			r.setDoubt(err.Error(), p.items()...)
			continue
		}
		valid, inputs = append(valid, p), append(inputs, input)
	}
	return valid, inputs
}

// checkOwnConstraints tests whether Pods that stay on their nodes could be replaced. It keeps them out of
// the joint restart, where their replacements could make another workload fail. Such a false failure in the scan
// before a change would hide a real one in the scan after it.
func (r *run) checkOwnConstraints(plans []*plan) {
	plans, inputs := r.buildInputs(plans)
	for i, result := range r.simulate(inputs...) {
		if result.Displaced {
			result = r.simulate(inputs[i])[0]
		}
		r.record(plans[i], &result)
	}
}

func (r *run) restartTogether(plans []*plan) {
	r.plans, r.inputs = r.buildInputs(plans)
	own := len(r.plans)
	if r.cluster.Adoption && own > 0 {
		r.addMovesElsewhere()
	}
	results := r.simulate(r.inputs...)
	r.checkWithout(r.planner.isOptional, results)
	if slices.ContainsFunc(r.plans, func(p *plan) bool { return p.trigger == NodesChange }) {
		r.checkWithout(r.planner.staysInRollouts, results)
	}
	r.checkAfterEvictions(results)
	displaced := r.findDisplaced(r.plans[own:], results[own:])
	for i, result := range results[:own] {
		if slices.ContainsFunc(result.Rivals, func(rival int) bool { return rival >= own }) {
			result.Exceeds = false // the other namespace may never restart, so an admin can accept the risk
		}
		p := r.plans[i]
		if p.trigger != Bystander || result.Displaced { // a bystander's own faults are not caused by the policy
			r.record(p, &result)
		}
		if result.Reasons == nil {
			r.recordDisplacing(p, displaced)
		}
	}
}

func isSafe(r *placement.RestartResult) bool {
	return len(r.Reasons)+len(r.Victims)+len(r.Unknown) == 0
}

// checkWithout corrects the results that are safe only because the omitted restarts make room.
func (r *run) checkWithout(omit func(*plan) bool, results []placement.RestartResult) {
	var indexes []int
	var needed []placement.Restart
	for i, p := range r.plans {
		if !omit(p) {
			indexes, needed = append(indexes, i), append(needed, r.inputs[i])
		}
	}
	if len(needed) == len(r.plans) {
		return
	}
	for at, without := range r.simulate(needed...) {
		p, result := r.plans[indexes[at]], &results[indexes[at]]
		switch {
		case !isSafe(result) || isSafe(&without):
		case p.workload.Pending > 0 && p.trigger != Moves && p.trigger != Idle: // its Pending Pods confirm the result without optional restarts
			for i, rival := range without.Rivals {
				without.Rivals[i] = indexes[rival]
			}
			*result = without
		default:
			result.Unknown = []string{"it may fit only if running Pods of other workloads are replaced too"}
		}
	}
}

// record copies the result of a plan to its Pods and templates.
func (r *run) record(p *plan, result *placement.RestartResult) {
	items := p.items()
	if unread := r.unreadNeighbours(p.workload.Object.Namespace); unread != nil {
		result.Unknown = append([]string{unread.Error()}, result.Unknown...)
		reason := cmp.Or(result.Reasons...)
		if reason != nil && reason.Stage == placement.StageAffinity && slices.ContainsFunc(items, selectsOtherNamespaces) {
			result.Reasons = nil // the Pod that it needs may be among the unread ones
		}
	}
	switch {
	case result.Reasons != nil:
		r.recordFailures(p, result)
	case len(result.Unknown) > 0:
		r.setDoubt(strings.Join(result.Unknown, "; "), items...)
	}
	needsClass := false
	if result.Reasons == nil && p.workload.Pending > 0 {
		without, err := r.simulateAlone(p, admit.WithoutPolicy)
		needsClass = err == nil && without.Conflicts >= p.workload.Pending
	}
	var victims []inventory.Object
	for _, key := range result.Victims {
		victims = append(victims, inventory.PodObject(key.Namespace, key.Name))
	}
	for _, it := range items { // the template of a CronJob is in two plans
		own := r.resultOf(it)
		own.Trigger, own.NeedsClass = p.trigger, own.NeedsClass || needsClass
		if victims != nil {
			own.Victims = victims
		}
	}
}

func (r *run) recordFailures(p *plan, result *placement.RestartResult) {
	blame := r.blameFor(p, result)
	var rivals []inventory.Object
	for _, i := range result.Rivals {
		rivals = append(rivals, r.plans[i].workload.Object)
	}
	for i, reason := range result.Reasons {
		if reason == nil {
			continue
		}
		next := p.replicas[i].Replica
		it := next.Of
		if !it.IsPod() {
			it = p.workload.Template() // it stands for the missing Pods, including those built for a DaemonSet
		}
		own := r.resultOf(it)
		if own.Failure != nil {
			continue
		}
		cause := causeOf(r.Admitted, next, r.Admitted.LimitOf(it), reason, result)
		cause.Rivals = rivals
		own.Failure = &Failure{
			Cause: cause, Blame: blame, Reason: reason, Pod: r.Admitted.NextPod(next, admit.WithPolicy), Trigger: p.trigger,
			Unplaced: result.Pending, FullForNow: result.Full && !result.Exceeds, NoDaemonNodes: slices.Contains(p.workload.DaemonPods, it),
		}
	}
}

// unreadNeighbours returns why the State may lack Pods or quotas, or nil. Files without quotas count as
// having none.
func (s Simulator) unreadNeighbours(namespace string) error {
	read := s.Admitted.Cluster.State
	if read.Options().Extent != state.Everything {
		return errors.New("the Pods of other namespaces and quotas were not read")
	}
	if unread := read.Unread(namespace, state.Pod); unread != nil {
		return unread
	}
	if unread := read.Unread(namespace, state.ResourceQuota); unread != nil && !errors.Is(unread, state.ErrNotInFiles) {
		return cmp.Or(s.Lookups.LoadPlacement(), error(unread))
	}
	return s.Lookups.LoadPlacement()
}

// selectsOtherNamespaces reports whether a Pod affinity can select Pods of other namespaces.
func selectsOtherNamespaces(it *admit.Item) bool {
	request, err := placement.FromPod(podrequest.Pod(it.Request, nil))
	return err != nil || request.Crosses()
}
