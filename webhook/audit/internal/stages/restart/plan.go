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

// maxMissingReplicas limits the Pods that are built for one workload, because a tenant chooses their number.
const maxMissingReplicas = 1000

// restartedRevision is the revision of the Pods that a rollout creates.
const restartedRevision = "restarted"

// replica is one Pod of a workload. Its Of is nil if old is only deleted.
type replica struct {
	admit.Replica
	old *inventory.Subject // the existing Pod, or nil
	// isInterim is true if the Pod replaces an evicted one until the next rollout.
	isInterim bool
}

// plan says which Pods of a workload are replaced or added.
type plan struct {
	workload *admit.Workload
	trigger  Trigger
	replicas []replica
	strategy controller.Strategy
	// optional is true if its Pods run, and neither a controller nor the advice of this scan replaces them.
	optional bool
}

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
	keepsSome := slices.ContainsFunc(w.Items, func(it *admit.Item) bool { return it.IsPod() && !selects(it) })
	revision, current := restartedRevision, sampleOf(w)
	if !w.RollsOut() {
		revision = ""
	} else if keepsSome && !current.IsOlder() {
		own := current.Request.Pod.Metadata.Labels
		revision = cmp.Or(own[appsv1.DefaultDeploymentUniqueLabelKey], own[appsv1.ControllerRevisionHashLabelKey])
	}
	return p.planReplacement(w, trigger, selects, revision)
}

// sampleOf returns a Pod of a workload, if possible of its current revision, or nil.
func sampleOf(w *admit.Workload) (sample *admit.Item) {
	for _, it := range w.Items {
		if it.IsPod() && (sample == nil || sample.IsOlder() && !it.IsOlder()) {
			sample = it
		}
	}
	return sample
}

// planReplacement returns a plan for the selected Pods of a workload, for those without a node and for
// the missing ones. Pods whose replacements are denied stay.
func (p planner) planReplacement(w *admit.Workload, trigger Trigger, selects func(*admit.Item) bool, revision string) *plan {
	own := &plan{workload: w, trigger: trigger, strategy: controller.OneAtATime, optional: trigger == Bystander}
	for _, it := range w.Items {
		switch {
		case it.Deleted:
			own.replicas = append(own.replicas, replica{old: it.Subject})
		case it.IsPod() && p.ReachesScheduler(it) && (it.Node == "" || selects(it)):
			own.replicas = append(own.replicas, replica{Replica: admit.Replica{Of: it, Name: it.Object.Name, Revision: revision}, old: it.Subject})
		}
	}
	// Running Pods come first, so that a lack of room falls on those that are Pending already.
	slices.SortStableFunc(own.replicas, func(a, b replica) int { return min(len(b.old.Node), 1) - min(len(a.old.Node), 1) })
	if template := w.Template(); template != nil {
		own.strategy = template.Templates.Status.Strategy
		if p.ReachesScheduler(template) && w.Kind != inventory.CronJob {
			own.adjustToWanted(template, revision)
		}
	}
	if !slices.ContainsFunc(own.replicas, func(r replica) bool { return r.Of != nil }) {
		own.replicas = nil
	}
	if w.Kind == inventory.StatefulSet {
		slices.SortStableFunc(own.replicas, byStatefulSetOrder)
	}
	return own
}

// byStatefulSetOrder sorts missing Pods by ascending ordinal, and then running ones by descending ordinal.
func byStatefulSetOrder(a, b replica) int {
	ascending := cmp.Or(len(a.Name)-len(b.Name), cmp.Compare(a.Name, b.Name))
	switch aRuns, bRuns := a.old != nil && a.old.Node != "", b.old != nil && b.old.Node != ""; {
	case aRuns && bRuns:
		return -ascending
	case aRuns:
		return 1
	case bRuns:
		return -1
	}
	return ascending
}

// adjustToWanted adds the Pods that a workload lacks. During a rollout or a scale-down it has more than it
// wants, and the surplus Pods get no replacement.
func (p *plan) adjustToWanted(template *admit.Item, revision string) {
	w, status, sample := p.workload, &template.Templates.Status, sampleOf(p.workload)
	add := func(of *admit.Item, name string) {
		p.replicas = append(p.replicas, replica{Replica: admit.Replica{Of: of, Name: name, Revision: revision, Sample: sample}})
	}
	for _, built := range w.DaemonPods {
		add(built, template.Object.Name+"-"+built.Node)
	}
	missing := min(status.Wanted-w.Pods, maxMissingReplicas)
	if missing == 0 {
		return
	}
	exists := map[string]bool{}
	for _, it := range w.Items {
		exists[it.Object.Name] = it.IsPod()
	}
	for n := 0; missing > 0; n++ {
		if name := fmt.Sprint(template.Object.Name, "-", status.FirstOrdinal+n); !exists[name] {
			add(template, name)
			missing--
		}
	}
	for i := 0; missing < 0 && i < len(p.replicas); i++ {
		if r := &p.replicas[i]; r.Of != nil && r.Of.Node != "" && mayBeSurplus(r, template) {
			r.Of = nil
			missing++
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
// Without the class they would run elsewhere, and might take the room of the others there.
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
