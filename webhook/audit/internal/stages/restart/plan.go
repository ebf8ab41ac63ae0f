package restart

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// This file decides which Pods a restart deletes and creates, and in which order.
//
// For example, the StatefulSet db wants four Pods. db-0 and db-1 run, db-2 is Pending, and db-3 does not exist.
// The plan for its rollout has four replicas, in the order in which the controller handles them:
//
//	db-2  replaces the Pending Pod
//	db-3  is added, and has no old Pod
//	db-1  replaces the running Pod
//	db-0  replaces the running Pod
//
// If db wanted only one Pod, db-1 would be deleted without a replacement.

// maxMissingReplicas limits the Pods that are built for one workload, because a tenant chooses their number.
const maxMissingReplicas = 1000

// restartedRevision is the revision of the Pods that a rollout creates.
const restartedRevision = "restarted"

// replica is one step of a plan: it deletes an old Pod, creates a new one, or does both.
type replica struct {
	admit.Replica                    // the new Pod; Of is nil if there is none
	old           *inventory.Subject // the existing Pod, or nil
	// isInterim is true if the Pod replaces an evicted one until the next rollout.
	isInterim bool
}

// oldPodRuns reports whether the replica has an existing Pod that is on a node.
func (r replica) oldPodRuns() bool { return r.old != nil && r.old.Node != "" }

// plan says which Pods of a workload are replaced or added.
type plan struct {
	workload *admit.Workload
	trigger  Trigger
	replicas []replica
	strategy controller.Strategy
	// optional is true if its Pods run, and neither a controller nor the advice of this scan replaces them.
	optional bool
}

// replaceAtOnce changes the strategy so that all old Pods may be unavailable at the same time.
func (p *plan) replaceAtOnce() {
	p.strategy = controller.Strategy{MaxUnavailable: len(p.replicas), Paired: true, Ordered: p.strategy.Ordered}
}

// items returns the template and the Pods that a plan is about.
func (p *plan) items() (all []*admit.Item) {
	if t := p.workload.Template(); t != nil {
		all = append(all, t)
	}
	for _, r := range p.replicas {
		if r.Of != nil && r.Of.IsPod() {
			all = append(all, r.Of)
		}
	}
	return all
}

// planRollout plans a rollout that replaces the selected Pods. If it leaves some of the current revision,
// the new Pods join that revision.
func (p planner) planRollout(w *admit.Workload, trigger Trigger, selects func(*admit.Item) bool) *plan {
	if !w.RollsOut() {
		return p.planReplacement(w, trigger, selects, "")
	}

	revision := restartedRevision
	keepsSome := slices.ContainsFunc(w.Items, func(it *admit.Item) bool { return it.IsPod() && !selects(it) })
	if current := sampleOf(w); keepsSome && !current.IsOlder() {
		labels := current.Request.Pod.Metadata.Labels
		revision = cmp.Or(labels[appsv1.DefaultDeploymentUniqueLabelKey], labels[appsv1.ControllerRevisionHashLabelKey])
	}
	return p.planReplacement(w, trigger, selects, revision)
}

// sampleOf returns a Pod of a workload, if possible of its current revision, or nil.
func sampleOf(w *admit.Workload) *admit.Item {
	var older *admit.Item
	for _, it := range w.Items {
		if !it.IsPod() {
			continue
		}
		if !it.IsOlder() {
			return it
		}
		older = cmp.Or(older, it)
	}
	return older
}

// planReplacement returns a plan for the selected Pods of a workload, for those without a node and for
// the missing ones. Pods whose replacements are denied stay. The plan has no replicas if it would create no Pod.
// revision is the revision of the new Pods, or "" to keep that of the running ones.
func (p planner) planReplacement(w *admit.Workload, trigger Trigger, selects func(*admit.Item) bool, revision string) *plan {
	own := &plan{workload: w, trigger: trigger, strategy: controller.OneAtATime, optional: trigger == Bystander}
	for _, it := range w.Items {
		switch {
		case it.Deleted:
			own.replicas = append(own.replicas, replica{old: it.Subject})
		case it.IsPod() && p.ReachesScheduler(it) && (it.Node == "" || selects(it)):
			next := admit.Replica{Of: it, Name: it.Object.Name, Revision: revision}
			own.replicas = append(own.replicas, replica{Replica: next, old: it.Subject})
		}
	}
	slices.SortStableFunc(own.replicas, runningFirst)

	if template := w.Template(); template != nil {
		own.strategy = template.Templates.Status.Strategy
		if p.ReachesScheduler(template) && w.Kind != inventory.CronJob {
			own.adjustToWanted(template, revision)
		}
	}

	createsPods := slices.ContainsFunc(own.replicas, func(r replica) bool { return r.Of != nil })
	if !createsPods {
		own.replicas = nil
	}
	if w.Kind == inventory.StatefulSet {
		slices.SortStableFunc(own.replicas, byStatefulSetOrder)
	}
	return own
}

// runningFirst sorts running Pods before the others, so that a lack of capacity affects those that are Pending
// already.
func runningFirst(a, b replica) int {
	switch {
	case a.oldPodRuns() == b.oldPodRuns():
		return 0
	case a.oldPodRuns():
		return -1
	}
	return 1
}

// byStatefulSetOrder sorts missing Pods by ascending ordinal, and then running ones by descending ordinal.
func byStatefulSetOrder(a, b replica) int {
	if order := runningFirst(a, b); order != 0 {
		return -order
	}

	// The names differ only in the ordinal, so the shorter name has the lower one.
	ascending := cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	if a.oldPodRuns() {
		return -ascending
	}
	return ascending
}

// adjustToWanted adds the Pods that a workload lacks. During a rollout or a scale-down it has more than it
// wants, and the surplus Pods get no replacement.
func (p *plan) adjustToWanted(template *admit.Item, revision string) {
	w := p.workload
	status := &template.Templates.Status
	sample := sampleOf(w)
	add := func(of *admit.Item, name string) {
		p.replicas = append(p.replicas, replica{Replica: admit.Replica{Of: of, Name: name, Revision: revision, Sample: sample}})
	}

	for _, built := range w.DaemonPods {
		add(built, template.Object.Name+"-"+built.Node)
	}

	if w.Pods >= status.Wanted {
		p.dropSurplus(template, w.Pods-status.Wanted)
		return
	}

	// Name the missing Pods as a StatefulSet would, because the names of their claims depend on that.
	exists := map[string]bool{}
	for _, it := range w.Items {
		exists[it.Object.Name] = it.IsPod()
	}
	missing := min(status.Wanted-w.Pods, maxMissingReplicas)
	for ordinal := status.FirstOrdinal; missing > 0; ordinal++ {
		name := fmt.Sprint(template.Object.Name, "-", ordinal)
		if !exists[name] {
			add(template, name)
			missing--
		}
	}
}

// dropSurplus removes the replacements of up to surplus running Pods, so that those Pods are only deleted.
func (p *plan) dropSurplus(template *admit.Item, surplus int) {
	for i := 0; surplus > 0 && i < len(p.replicas); i++ {
		r := &p.replicas[i]
		if r.Of != nil && r.Of.Node != "" && mayBeSurplus(r, template) {
			r.Of = nil
			surplus--
		}
	}
}

// mayBeSurplus reports whether a controller that has too many Pods may delete this one.
func mayBeSurplus(r *replica, template *admit.Item) bool {
	status := &template.Templates.Status
	switch template.Workload.Kind {
	case inventory.Deployment:
		return r.Of.IsOlder() || r.Revision == restartedRevision
	case inventory.StatefulSet:
		kept := max(1, status.Wanted) // one Pod stands for a workload that is scaled to zero
		ordinal, err := strconv.Atoi(strings.TrimPrefix(r.Name, template.Object.Name+"-"))
		return err == nil && ordinal >= status.FirstOrdinal+kept
	}
	return false
}

// withStayingPods returns a plan that also replaces the Pods which the given one leaves on their nodes.
// Without the class they would run elsewhere, and might take the capacity that the others need there.
func (p planner) withStayingPods(part *plan) *plan {
	if part.trigger == Idle {
		return part
	}

	whole := p.planReplacement(part.workload, NeedsNodes, everyPod, restartedRevision)
	if len(whole.replicas) <= len(part.replicas) {
		return part
	}
	whole.replaceAtOnce()
	return whole
}

// planIdle returns the plan for one Pod of a template.
func planIdle(template *admit.Item) *plan {
	one := admit.Replica{Of: template, Name: template.Object.Name, Revision: restartedRevision, Sample: sampleOf(template.Workload)}
	if t := template.Templates; t != nil {
		one.Name = fmt.Sprint(one.Name, "-", t.Status.FirstOrdinal)
	}
	return &plan{workload: template.Workload, trigger: Idle, replicas: []replica{{Replica: one}}, strategy: controller.OneAtATime}
}
