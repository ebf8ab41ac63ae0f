package restart

import (
	"cmp"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file decides which Pods a restart deletes and creates, and in which order. The result is a plan, with one
// step for each Pod. triggers.go chooses the workloads and asks for their plans, and simulator.go
// turns a plan into input for the placement engine. Start reading at planReplacement, which planRollout calls too.
//
// An admit.Item is an existing Pod or a Pod template. A revision identifies one version of a workload's template,
// as the label pod-template-hash does.
//
// For example, the StatefulSet db wants four Pods. db-0 and db-1 run, db-2 is Pending, and db-3 does not exist.
// The plan for its rollout has four steps, in the order in which the controller handles them:
//
//	db-2  replaces the Pending Pod
//	db-3  is added, and has no old Pod
//	db-1  replaces the running Pod
//	db-0  replaces the running Pod
//
// If db wanted only one Pod, db-1 would be deleted without a replacement.

// maxMissingReplicas limits the Pods that are built for one workload, because a tenant chooses their number.
const maxMissingReplicas = 1000

const (
	// restartedRevision is the revision of the Pods that a rollout creates.
	restartedRevision = "restarted"
	// keepRevision gives new Pods the revision of the running ones.
	keepRevision = ""
)

// step is one action of a plan. It replaces a Pod, adds one, or only deletes one.
type step struct {
	oldPod     *inventory.Subject // see hasOldPod
	newPod     admit.Replica      // see createsPod
	deleteOnly bool
	// isInterim is true if the Pod replaces an evicted one until the next rollout.
	isInterim bool
	// keepsNodes is true if the new Pod has the node constraints and tolerations of the old one.
	keepsNodes bool
}

func (r step) createsPod() bool { return !r.deleteOnly }

// hasOldPod reports whether the step deletes an existing Pod.
func (r step) hasOldPod() bool { return r.oldPod != nil }

// oldPodRuns reports whether the step has an existing Pod that is on a node.
func (r step) oldPodRuns() bool { return r.hasOldPod() && r.oldPod.IsScheduled() }

// plan says which Pods of a workload are replaced or added.
type plan struct {
	workload *admit.Workload
	trigger  Trigger
	steps    []step
	strategy inventory.Strategy
	// optional is true if the restart may never happen: the Pods run, no controller is about to replace them, and
	// the scan does not tell the user to restart them.
	optional bool
	// leaders has the plans that may move the Pods which the required Pod affinity of this workload selects.
	leaders []*plan
	// precedingMove is the move of the same workload that precedes this rollout, or nil.
	precedingMove *plan
	// takesNoRoom is true if its Pods run to completion, and are only tested. See probeTasks.
	takesNoRoom bool
	// isQueued is true if its new Pods fit once other Pods have finished.
	isQueued bool
}

// startAfter makes the plan the rollout that follows a move. The move has replaced the existing Pods, and its new Pods
// share neither a revision nor a name, and thus an ephemeral volume, with those of this plan.
func (p *plan) startAfter(move *plan) {
	p.precedingMove = move
	for i := range p.steps {
		r := &p.steps[i]
		r.oldPod = nil
		r.newPod.Name += "-next"
		r.newPod.Revision += "-next"
	}
}

// isProbe reports whether the plan only tests if its Pods would fit after the other restarts. It takes no capacity.
func (p *plan) isProbe() bool { return p.trigger == Idle || p.trigger == Neighbour || p.takesNoRoom }

// replaceAtOnce changes the strategy so that all old Pods may be unavailable at the same time. Each new Pod
// replaces its own old one (Paired).
func (p *plan) replaceAtOnce() {
	p.strategy = inventory.Strategy{MaxUnavailable: len(p.steps), Paired: true, Ordered: p.strategy.Ordered}
}

// items returns the template and the Pods that a plan is about.
func (p *plan) items() (all []*admit.Item) {
	if t := p.workload.Template(); t != nil {
		all = append(all, t)
	}
	for _, r := range p.steps {
		if r.createsPod() && r.newPod.Source.IsPod() {
			all = append(all, r.newPod.Source)
		}
	}
	return all
}

// planRollout plans a rollout that replaces the selected Pods. It only chooses the revision of the new Pods, and
// leaves the rest to planReplacement.
func (p planner) planRollout(w *admit.Workload, trigger Trigger, selects func(*admit.Item) bool) *plan {
	if !w.RollsOut() { // kubectl rollout restart does not replace its Pods
		return p.planReplacement(w, trigger, selects, keepRevision)
	}

	// A full restart starts a new revision. A rollout that is under way leaves the Pods of the current revision
	// alone, and its new Pods join them.
	revision := restartedRevision
	keepsSomePods := slices.ContainsFunc(w.Pods(), func(it *admit.Item) bool { return !selects(it) })
	sample := sampleOf(w) // not nil if keepsSomePods is true
	if keepsSomePods && !sample.IsOlder() {
		// A Deployment has its revision in the first label, and a StatefulSet or DaemonSet in the second.
		labels := sample.PodLabels()
		revision = cmp.Or(labels[appsv1.DefaultDeploymentUniqueLabelKey], labels[appsv1.ControllerRevisionHashLabelKey])
	}
	return p.planReplacement(w, trigger, selects, revision)
}

// sampleOf returns a Pod of a workload, if possible of its current revision, or nil.
func sampleOf(w *admit.Workload) *admit.Item {
	var older *admit.Item
	for _, it := range w.Pods() {
		if !it.IsOlder() {
			return it
		}
		older = cmp.Or(older, it)
	}
	return older
}

// planReplacement returns a plan that replaces the selected Pods of a workload and those without a node, and adds
// the missing ones. revision is the revision of the new Pods, or keepRevision.
//
// A Pod stays if its replacement would not reach the scheduler, for example because admission denies it. The plan
// has no steps if it would create no Pod.
func (p planner) planReplacement(w *admit.Workload, trigger Trigger, selects func(*admit.Item) bool, revision string) *plan {
	result := &plan{workload: w, trigger: trigger, strategy: inventory.OneAtATime}

	// 1. Add a step for each existing Pod that is deleted or replaced.
	for _, it := range w.Pods() {
		needsNode := !it.IsScheduled()
		switch {
		case it.IsStatic(): // the kubelet starts a static Pod without the scheduler
		case it.Deleted: // its DaemonSet deletes it, and creates no replacement
			result.steps = append(result.steps, step{oldPod: it.Subject, deleteOnly: true})
		case p.ReachesScheduler(it) && (needsNode || selects(it)):
			next := admit.Replica{Source: it, Name: it.Object.Name, Revision: revision}
			result.steps = append(result.steps, step{newPod: next, oldPod: it.Subject})
		}
	}
	if w.Kind == inventory.DaemonSet {
		result.pairSurgePods()
	}
	slices.SortStableFunc(result.steps, runningFirst)

	// 2. Match the number of Pods that the controller wants. A CronJob wants Pods only later, which planIdle covers.
	if template := w.Template(); template != nil {
		result.strategy = template.TemplateOf.Status.Strategy
		if p.ReachesScheduler(template) && w.Kind != inventory.CronJob {
			result.adjustToWanted(template, revision)
		}
	}

	// 3. A plan that only deletes Pods has nothing to simulate.
	if !slices.ContainsFunc(result.steps, step.createsPod) {
		result.steps = nil
	}

	// 4. A StatefulSet handles its Pods in a fixed order, which replaces that of step 1.
	if w.Kind == inventory.StatefulSet {
		slices.SortStableFunc(result.steps, byStatefulSetOrder)
	}
	return result
}

// pairSurgePods edits the plan of a DaemonSet whose rollout has put a Pending Pod beside a running one. The node needs only
// one new Pod, so the step of the Pending Pod replaces the running one, and the other step only deletes the Pending one.
func (p *plan) pairSurgePods() {
	running := map[string]*step{}
	for i := range p.steps {
		if r := &p.steps[i]; r.createsPod() && r.oldPodRuns() {
			running[r.oldPod.Node] = r
		}
	}

	for i := range p.steps {
		surge := &p.steps[i]
		if old := running[surge.oldPod.DaemonNode()]; old != nil && surge.createsPod() && !surge.oldPodRuns() {
			surge.oldPod, old.oldPod = old.oldPod, surge.oldPod
			old.deleteOnly = true
		}
	}
}

// runningFirst sorts running Pods before the others, so that a lack of capacity affects those that are Pending
// already.
func runningFirst(a, b step) int {
	switch {
	case a.oldPodRuns() == b.oldPodRuns():
		return 0
	case a.oldPodRuns():
		return -1
	}
	return 1
}

// byStatefulSetOrder sorts Pending and missing Pods by ascending ordinal, and then running ones by descending ordinal.
func byStatefulSetOrder(a, b step) int {
	if order := runningFirst(a, b); order != 0 {
		return -order // the running Pods come last
	}

	// The names differ only in the ordinal, so the shorter name has the lower one.
	ascending := cmp.Or(cmp.Compare(len(a.newPod.Name), len(b.newPod.Name)), cmp.Compare(a.newPod.Name, b.newPod.Name))
	if a.oldPodRuns() {
		return -ascending
	}
	return ascending
}

// adjustToWanted edits the plan so that the workload ends with the number of Pods that its controller wants. It adds
// a step for each missing Pod. During a rollout or a scale-down the workload has too many Pods instead, and the
// surplus ones get no replacement.
func (p *plan) adjustToWanted(template *admit.Item, revision string) {
	w := p.workload
	status := &template.TemplateOf.Status
	sample := sampleOf(w)
	add := func(of *admit.Item, name string) {
		p.steps = append(p.steps, step{newPod: admit.Replica{Source: of, Name: name, Revision: revision, Sample: sample}})
	}

	// For a DaemonSet, package admit has already built the missing Pods, each for one node.
	for _, built := range w.DaemonPods {
		add(built, template.Object.Name+"-"+built.Node)
	}

	if len(w.Pods()) >= status.Wanted {
		p.dropSurplus(template, len(w.Pods())-status.Wanted)
		return
	}

	// Name the missing Pods as a StatefulSet would, because the names of their claims depend on that.
	isPodName := map[string]bool{}
	for _, it := range w.Pods() {
		isPodName[it.Object.Name] = true
	}
	missing := min(status.Wanted-len(w.Pods()), maxMissingReplicas)
	for ordinal := status.FirstOrdinal; missing > 0; ordinal++ {
		name := fmt.Sprint(template.Object.Name, "-", ordinal)
		if !isPodName[name] {
			add(template, name)
			missing--
		}
	}
}

// dropSurplus removes the replacements of up to surplus running Pods, so that those Pods are only deleted.
func (p *plan) dropSurplus(template *admit.Item, surplus int) {
	for i := 0; surplus > 0 && i < len(p.steps); i++ {
		r := &p.steps[i]
		replacesRunningPod := r.createsPod() && r.newPod.Source.IsScheduled()
		if replacesRunningPod && mayBeSurplus(r, template) {
			r.deleteOnly = true
			surplus--
		}
	}
}

// mayBeSurplus reports whether a controller that has too many Pods may delete this one.
func mayBeSurplus(r *step, template *admit.Item) bool {
	status := &template.TemplateOf.Status
	switch template.Workload.Kind {
	case inventory.Deployment:
		// A Deployment scales down its old ReplicaSets. In a full restart, every existing Pod belongs to one.
		return r.newPod.Source.IsOlder() || r.newPod.Revision == restartedRevision
	case inventory.StatefulSet:
		kept := max(1, status.Wanted) // one Pod stands for a workload that is scaled to zero
		return template.TemplateOf.IsBeyond(r.newPod.Name, kept)
	}
	return false
}

// withStayingPods extends a plan that replaces only some Pods of a workload to all of them. Simulator.blameFor uses
// the result to test whether a failed restart would succeed without the class. That test must move all Pods:
// without the class, those that now stay could run elsewhere too, and take the capacity that the failed Pods need.
func (p planner) withStayingPods(part *plan) *plan {
	if part.trigger == Idle { // its one Pod already stands for all of them
		return part
	}

	whole := p.planReplacement(part.workload, NeedsNodes, everyPod, restartedRevision)
	if len(whole.steps) <= len(part.steps) { // no Pod stays
		return part
	}
	whole.replaceAtOnce()
	return whole
}

// planIdle returns the plan for a workload that wants Pods only later, such as a CronJob. It creates one Pod from
// the template, which stands for all of them.
func planIdle(template *admit.Item) *plan {
	one := admit.Replica{Source: template, Name: template.Object.Name, Revision: restartedRevision, Sample: sampleOf(template.Workload)}
	// Name it like the first Pod of a StatefulSet, because the names of its claims depend on that.
	if t := template.TemplateOf; t != nil {
		one.Name = fmt.Sprint(one.Name, "-", t.Status.FirstOrdinal)
	}
	return &plan{workload: template.Workload, trigger: Idle, steps: []step{{newPod: one}}, strategy: inventory.OneAtATime}
}
