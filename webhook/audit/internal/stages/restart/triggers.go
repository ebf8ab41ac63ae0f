package restart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// This file decides which workloads are simulated.

// Trigger says why a workload is simulated.
type Trigger int

// The triggers.
const (
	NotSimulated Trigger = iota // its Pods could return to their nodes as they are
	Moves                       // the policy gives its next Pods other constraints, so the user restarts it
	HasOlderPods                // it has Pods of an older template, which its controller replaces
	NeedsNodes                  // it has Pods that are missing, Pending, or could not return to their nodes
	Idle                        // it wants Pods only later, so one Pod stands for them
	Follows                     // its Pod affinity selects a workload that moves
	Bystander                   // another workload of its namespace moves, and users restart a namespace as a whole
	NodesChange                 // a change of Nodes alters where its Pods can run
)

// planner plans the restarts of admitted workloads.
type planner struct{ *admit.Result }

// planAll returns a plan for each workload that has a Trigger.
func (p planner) planAll() (plans []*plan) {
	var staying []*plan // of workloads whose Pods all run, and that nothing makes roll out
	var leaders []*plan
	for _, w := range p.Workloads {
		own := p.planWorkload(w)
		if len(own.replicas) > 0 {
			plans = append(plans, own)
		}
		if len(own.replicas) > 0 && p.mayChangeNodes(own) {
			leaders = append(leaders, own)
		}
		if w.Pods > 0 && (len(own.replicas) == 0 || own.optional && p.isAfterChange()) {
			staying = append(staying, own)
		}
		if t := w.Template(); t != nil && p.ReachesScheduler(t) && wantsPodsLater(t) {
			plans = append(plans, planIdle(t))
		}
	}
	restarted := map[string]bool{}      // namespaces
	for i := 0; i < len(leaders); i++ { // a follower may have followers
		leader := leaders[i]
		if leader.trigger == NodesChange || leader.trigger == Moves && p.Cluster.RestartsNamespaces() {
			restarted[leader.workload.Object.Namespace] = true
		}
		staying = slices.DeleteFunc(staying, func(own *plan) bool {
			follows := own.workload != leader.workload && hasAffinityTo(own.workload, leader.workload)
			if follows {
				rollout := p.planRollout(own.workload, Follows, everyPod)
				own.replicas = nil // the rollout takes the place of this plan
				plans, leaders = append(plans, rollout), append(leaders, rollout)
			}
			return follows
		})
	}
	for _, own := range staying {
		w := own.workload
		keepsPods := len(own.replicas) == 0 || p.isUnaffected(own)
		if restarted[w.Object.Namespace] && w.RollsOut() && keepsPods {
			plans = append(plans, p.planRollout(w, Bystander, everyPod))
		}
	}
	return slices.DeleteFunc(plans, func(each *plan) bool { return len(each.replicas) == 0 })
}

// isAfterChange reports whether this is the scan after a predicted change.
func (p planner) isAfterChange() bool { return p.Cluster.Change != nil && p.Cluster.Change.Applied }

// isOptional reports whether the Pods of a plan may never be replaced.
func (p planner) isOptional(own *plan) bool {
	return own.optional && !slices.ContainsFunc(own.replicas, p.isEvicted)
}

// staysInRollouts reports whether the Pods of a plan may stay even if every affected workload rolls out.
func (p planner) staysInRollouts(own *plan) bool {
	return (own.trigger == NeedsNodes || own.trigger == Bystander) && p.isOptional(own)
}

// mayChangeNodes reports whether the policy or the predicted change may move the Pods of a plan, so that those with
// an affinity to them have to follow.
func (p planner) mayChangeNodes(own *plan) bool {
	if own.trigger == Moves {
		return true
	}
	hasAppliedTemplate := slices.ContainsFunc(own.workload.Items, func(it *admit.Item) bool { return it.IsPod() && it.Before != nil })
	return hasAppliedTemplate || p.isAfterChange() && p.nodesChangeFor(own.workload)
}

func everyPod(*admit.Item) bool { return true }

// planWorkload plans for the Pods that a workload has or wants now. The plan has no replicas if they all stay.
func (p planner) planWorkload(w *admit.Workload) *plan {
	var compared *admit.Review // similar Pods share a Review, so one comparison is enough
	hasOlderPods := false
	for _, it := range w.Items {
		switch {
		case !it.IsPod() || !p.ReachesScheduler(it):
		case it.IsOlder():
			hasOlderPods = true
		case it.Replacement.Review != compared:
			if p.GetsOtherConstraints(it) {
				return p.planRollout(w, Moves, everyPod)
			}
			compared = it.Replacement.Review
		}
	}
	if hasOlderPods {
		return p.planRollout(w, HasOlderPods, (*admit.Item).IsOlder)
	}
	own := p.planReplacement(w, NeedsNodes, p.mayLoseNode, "")
	own.replaceAtOnce()
	own.optional = !slices.ContainsFunc(own.replicas, func(r replica) bool {
		return r.Of == nil || r.old == nil || p.Cluster.Node(r.old.Node) == nil
	})
	if p.isAfterChange() && p.rollsOutOnChangedNodes(w) {
		rollout := p.planRollout(w, NodesChange, everyPod)
		rollout.optional = own.optional
		return rollout
	}
	return own
}

// wantsPodsLater reports whether a template is that of a CronJob, or of a workload that is suspended or
// scaled to zero.
func wantsPodsLater(template *admit.Item) bool {
	t := template.Templates
	return t.Owner.GroupKind == inventory.CronJob || t.Status.Idle && !t.Status.Finished && template.Workload.Pods == 0
}

// mayLoseNode reports whether the replacement of a Pod could not return to the Pod's node.
func (p planner) mayLoseNode(it *admit.Item) bool {
	spec, node := &it.Request.Pod.Spec, p.Cluster.Node(it.Node)
	mustSpread := slices.ContainsFunc(spec.TopologySpreadConstraints, func(c corev1.TopologySpreadConstraint) bool { return c.WhenUnsatisfiable == corev1.DoNotSchedule })
	dependsOnTopology := mustSpread || len(it.Claims) > 0 || spec.Affinity != nil
	if node == nil || p.changesNodes() && dependsOnTopology {
		return true
	}
	return !constraints.NodeAccepts(node, spec.Tolerations, nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: spec.PodSpec()}))
}

// hasAffinityTo reports whether a required Pod affinity of one workload may select the Pods of another.
func hasAffinityTo(w, target *admit.Workload) bool {
	spec := &w.Items[len(w.Items)-1].Request.Pod.Spec
	if spec.Affinity == nil || spec.Affinity.PodAffinity == nil {
		return false
	}
	podLabels := labels.Set(target.Items[len(target.Items)-1].Request.Pod.Metadata.Labels)
	return slices.ContainsFunc(spec.PodSpec().Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution, func(term corev1.PodAffinityTerm) bool {
		namespaces := term.Namespaces
		if len(namespaces) == 0 {
			namespaces = []string{w.Object.Namespace}
		}
		selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
		return err == nil && selector.Matches(podLabels) && (term.NamespaceSelector != nil || slices.Contains(namespaces, target.Object.Namespace))
	})
}
