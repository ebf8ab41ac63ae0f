package audit

import (
	"cmp"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
)

// This file decides which workloads would get other Pods than they have, and in which way.

// maxMissingReplicas limits the Pods that are built for one workload, because a tenant chooses their number.
const maxMissingReplicas = 1000

// restartedRevision is the revision of the Pods that a rollout creates.
const restartedRevision = "restarted"

// replica is one Pod of a workload.
type replica struct {
	of       *Standing // an existing Pod, or the template of a missing one; nil if old is only deleted
	old      *subject  // the existing Pod, or nil
	name     string
	revision string    // of the new Pod; empty to keep that of the running Pods
	sample   *Standing // a running Pod that shows what other webhooks add to a missing one, or nil
}

// restartPlan says which Pods of a workload are replaced or added.
type restartPlan struct {
	record   *WorkloadRecord
	replicas []replica
	strategy controller.Strategy
	idle     bool // it has no Pods, so one stands for those that it may have later
	moves    bool // the policy gives its next Pods other constraints
	// follows is true if it restarts only because its Pod affinity selects a workload that moves, and
	// bystander if it does only because its namespace is restarted as a whole.
	follows, bystander bool
	// optional is true if its Pods run, and neither a controller nor the advice of this scan replaces them.
	optional bool
}

// planRestarts returns the plans of all workloads that need one. The others keep their Pods.
func (s *scan) planRestarts() (plans []*restartPlan) {
	var staying []*WorkloadRecord
	for _, record := range s.Workloads {
		plan := s.planWorkload(record)
		if len(plan.replicas) > 0 {
			plans = append(plans, plan)
		} else if record.Observed.Pods > 0 {
			staying = append(staying, record)
		}
		if t := record.template(); t != nil && s.reachesScheduler(t) && wantsPodsLater(t) && len(s.replaced) == 0 {
			plans = append(plans, s.planIdle(t))
		}
	}
	all := func(*Standing) bool { return true }
	restarted := map[string]bool{}    // namespaces
	for i := 0; i < len(plans); i++ { // a follower may have followers
		if plans[i].idle || !plans[i].moves && !plans[i].follows {
			continue
		}
		restarted[plans[i].record.Object.Namespace] = restarted[plans[i].record.Object.Namespace] || plans[i].moves && s.changing
		staying = slices.DeleteFunc(staying, func(record *WorkloadRecord) bool {
			if !hasAffinityTo(record, plans[i].record) {
				return false
			}
			follower := s.planRestart(record, all)
			follower.follows, plans = true, append(plans, follower)
			return true
		})
	}
	for _, record := range staying {
		if t := record.template(); restarted[record.Object.Namespace] && t != nil && t.subject.templates.status.RollsOut {
			bystander := s.planRestart(record, all)
			bystander.bystander, bystander.optional, plans = true, true, append(plans, bystander)
		}
	}
	return slices.DeleteFunc(plans, func(plan *restartPlan) bool { return len(plan.replicas) == 0 })
}

// wantsPodsLater reports whether a template is that of a CronJob, or of a workload that is suspended or
// scaled to zero.
func wantsPodsLater(template *Standing) bool {
	t := template.subject.templates
	return t.Owner.Object.GroupKind == cronJobKind || t.status.Idle && !t.status.Finished && template.Workload.Observed.Pods == 0
}

// planWorkload plans for the Pods that a workload has or wants now. If the policy moves any, the user
// restarts the workload. Otherwise its controller goes on with a rollout, or replaces the Pods that lose
// their nodes.
func (s *scan) planWorkload(record *WorkloadRecord) *restartPlan {
	var last *Standing
	moves, rollsOut := false, false
	for _, st := range record.Standings {
		if !st.isPod() || !s.reachesScheduler(st) {
			continue
		}
		if st.isOlder() {
			rollsOut = true
		} else if last == nil || last.replacement.evaluation != st.replacement.evaluation {
			moves, last = moves || s.getsOtherConstraints(st), st
		}
	}
	switch {
	case moves:
		plan := s.planRestart(record, func(*Standing) bool { return true })
		plan.moves = true
		return plan
	case rollsOut:
		return s.planRestart(record, (*Standing).isOlder)
	}
	plan := s.planReplacement(record, s.mayLoseNode, "")
	if len(s.replaced) == 0 {
		plan.strategy = controller.Strategy{MaxUnavailable: len(plan.replicas), Paired: true, Ordered: plan.strategy.Ordered}
	}
	plan.optional = !slices.ContainsFunc(plan.replicas, func(r replica) bool {
		return r.of == nil || r.old == nil || nodeNamed(s.scanner.state, r.old.node) == nil
	})
	return plan
}

// isOlder reports whether a Pod comes from another template than its replacement.
func (s *Standing) isOlder() bool { return s.older || s.subject.stored != nil }

// getsOtherConstraints reports whether the replacement of a Pod of the current revision would select,
// tolerate or spread otherwise.
func (s *scan) getsOtherConstraints(st *Standing) bool {
	request := st.subject.request
	previous, next := s.redelivery(st.replacement)
	injects := st.replacement.evaluation.next.Facts.Injection != nil || request.Pod.Metadata.Annotations[affinityclass.InjectedAnnotation] != ""
	if !injects && len(previous)+len(next) == 0 && st.replacement == st || !request.Stored {
		return false
	}
	now, then := st.subject.existingPod(), s.newPod(replica{of: st}, withPolicy)
	return !constraints.Equal(now, then)
}

// mayLoseNode reports whether the replacement of a Pod could not return to the Pod's node.
func (s *scan) mayLoseNode(st *Standing) bool {
	spec, node := &st.subject.request.Pod.Spec, nodeNamed(s.scanner.state, st.Node)
	mustSpread := slices.ContainsFunc(spec.TopologySpreadConstraints, func(c corev1.TopologySpreadConstraint) bool { return c.WhenUnsatisfiable == corev1.DoNotSchedule })
	if node == nil || s.nodesChange && (mustSpread || len(st.subject.claims) > 0 || spec.Affinity != nil) {
		return true
	}
	return !constraints.NodeAccepts(node, spec.Tolerations, nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: spec.PodSpec()}))
}

// hasAffinityTo reports whether a required Pod affinity of one workload may select the Pods of another.
func hasAffinityTo(record, target *WorkloadRecord) bool {
	spec := &record.Standings[len(record.Standings)-1].subject.request.Pod.Spec
	if spec.Affinity == nil || spec.Affinity.PodAffinity == nil {
		return false
	}
	podLabels := labels.Set(target.Standings[len(target.Standings)-1].subject.request.Pod.Metadata.Labels)
	return slices.ContainsFunc(spec.PodSpec().Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution, func(term corev1.PodAffinityTerm) bool {
		namespaces := term.Namespaces
		if len(namespaces) == 0 {
			namespaces = []string{record.Object.Namespace}
		}
		selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
		return err == nil && selector.Matches(podLabels) && (term.NamespaceSelector != nil || slices.Contains(namespaces, target.Object.Namespace))
	})
}

// planRestart plans a rollout that replaces the selected Pods. If it leaves some of the current revision,
// the new Pods join that revision.
func (s *scan) planRestart(record *WorkloadRecord, selects func(*Standing) bool) *restartPlan {
	t := record.template()
	keepsSome := slices.ContainsFunc(record.Standings, func(st *Standing) bool { return st.isPod() && !selects(st) })
	if t == nil || !t.subject.templates.status.RollsOut {
		return s.planReplacement(record, selects, "")
	}
	if current := sampleOf(record); keepsSome && !current.isOlder() {
		own := current.subject.request.Pod.Metadata.Labels
		return s.planReplacement(record, selects, cmp.Or(own[appsv1.DefaultDeploymentUniqueLabelKey], own[appsv1.ControllerRevisionHashLabelKey]))
	}
	return s.planReplacement(record, selects, restartedRevision)
}

// sampleOf returns a Pod of a workload, if possible of its current revision, or nil.
func sampleOf(record *WorkloadRecord) (sample *Standing) {
	for _, st := range record.Standings {
		if st.isPod() && (sample == nil || sample.isOlder() && !st.isOlder()) {
			sample = st
		}
	}
	return sample
}

// planReplacement returns a plan for the selected Pods of a workload, for those without a node and for
// the missing ones. Pods whose replacements are denied stay.
func (s *scan) planReplacement(record *WorkloadRecord, selects func(*Standing) bool, revision string) *restartPlan {
	plan := &restartPlan{record: record, strategy: controller.OneAtATime}
	names := map[string]bool{}
	for _, st := range record.Standings {
		switch names[st.Object.Name] = st.isPod(); {
		case st.deleted:
			plan.replicas = append(plan.replicas, replica{old: st.subject})
		case st.isPod() && s.reachesScheduler(st) && (st.Node == "" || selects(st)):
			plan.replicas = append(plan.replicas, replica{of: st, old: st.subject, name: st.Object.Name, revision: revision})
		}
	}
	// Running Pods come first, so that a lack of room falls on those that are Pending already.
	slices.SortStableFunc(plan.replicas, func(a, b replica) int { return min(len(b.old.node), 1) - min(len(a.old.node), 1) })
	if template := record.template(); template != nil {
		plan.strategy = template.subject.templates.status.Strategy
		if s.reachesScheduler(template) && record.Object.key().GroupKind != cronJobKind {
			s.adjustToWanted(plan, template, names, revision)
		}
	}
	s.pairWithReplaced(plan)
	if !slices.ContainsFunc(plan.replicas, func(r replica) bool { return r.of != nil }) {
		plan.replicas = nil
	}
	if record.Object.key().GroupKind == statefulSetKind {
		slices.SortStableFunc(plan.replicas, byStatefulSetOrder)
	}
	return plan
}

// byStatefulSetOrder sorts missing Pods by ascending ordinal, and then running ones by descending ordinal.
func byStatefulSetOrder(a, b replica) int {
	ascending := cmp.Or(len(a.name)-len(b.name), cmp.Compare(a.name, b.name))
	switch aRuns, bRuns := a.old != nil && a.old.node != "", b.old != nil && b.old.node != ""; {
	case aRuns && bRuns:
		return -ascending
	case aRuns:
		return 1
	case bRuns:
		return -1
	}
	return ascending
}

// adjustToWanted adds the Pods that a workload lacks. During a rollout it has more than it wants, and
// those get no replacement. names holds the names of its Pods.
func (s *scan) adjustToWanted(plan *restartPlan, template *Standing, names map[string]bool, revision string) {
	status, sample := &template.subject.templates.status, sampleOf(plan.record)
	for _, built := range s.daemonPods[template] {
		plan.replicas = append(plan.replicas, replica{of: built, name: template.Object.Name + "-" + built.Node, revision: revision, sample: sample})
	}
	missing := min(status.Wanted-plan.record.Observed.Pods, maxMissingReplicas)
	for n := 0; missing > 0; n++ {
		if name := fmt.Sprint(template.Object.Name, "-", status.FirstOrdinal+n); !names[name] {
			plan.replicas = append(plan.replicas, replica{of: template, name: name, revision: revision, sample: sample})
			missing--
		}
	}
	for i := 0; missing < 0 && i < len(plan.replicas) && plan.record.Object.key().GroupKind == deploymentKind; i++ {
		if r := &plan.replicas[i]; r.of != nil && r.of.Node != "" && (r.of.isOlder() || revision == restartedRevision) {
			r.of = nil
			missing++
		}
	}
}

// pairWithReplaced lets the Pods of a scanned manifest take the place of those of the stored object.
func (s *scan) pairWithReplaced(plan *restartPlan) {
	if len(s.replaced) == 0 {
		return
	}
	for i := range plan.replicas {
		plan.replicas[i].old = nil
	}
	plan.strategy = controller.Strategy{MaxUnavailable: len(plan.replicas) + len(s.replaced), Paired: true, Ordered: plan.strategy.Ordered}
	for _, old := range s.replaced {
		plan.replicas = append(plan.replicas, replica{old: old})
	}
}

// withStayingPods returns a plan that also replaces the Pods which the given one leaves on their nodes.
// Without the class they would run elsewhere, and might take the room of the others there.
func (s *scan) withStayingPods(plan *restartPlan) *restartPlan {
	if plan.idle || len(s.replaced) > 0 {
		return plan
	}
	whole := s.planReplacement(plan.record, func(*Standing) bool { return true }, restartedRevision)
	if len(whole.replicas) <= len(plan.replicas) {
		return plan
	}
	whole.strategy = controller.Strategy{MaxUnavailable: len(whole.replicas), Paired: true, Ordered: whole.strategy.Ordered}
	return whole
}

// planIdle returns the plan for one Pod of a template.
func (s *scan) planIdle(template *Standing) *restartPlan {
	name := template.Object.Name
	if t := template.subject.templates; t != nil {
		name = fmt.Sprint(name, "-", t.status.FirstOrdinal)
	}
	one := replica{of: template, name: name, revision: restartedRevision, sample: sampleOf(template.Workload)}
	return &restartPlan{record: template.Workload, replicas: []replica{one}, strategy: controller.OneAtATime, idle: true}
}
