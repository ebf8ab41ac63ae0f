package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/repair"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports the Pods that are Pending, or would be if they were created again.

// Cause says why a Pod finds no node.
type Cause struct {
	Kind CauseKind `json:"kind"`
	// Term is the taint as key=value:Effect, the Pod's own node constraints, the topology key or the
	// resource, depending on Kind.
	Term string `json:"term,omitempty"`
	// Detail is the explanation of the filter that rejected the most suitable node.
	Detail string `json:"detail,omitempty"`
	// Classes limit the Pod to the nodes that are in all of them or, with Fence, in any of them.
	Classes []string `json:"classes,omitempty"`
	Fence   bool     `json:"fence,omitempty"`
	// Rivals are the workloads that compete for the same nodes. One of them may stay Pending instead.
	Rivals []Object `json:"rivals,omitempty"`
}

// CauseKind names the filter that rejects the nodes of a class.
type CauseKind string

// The kinds of Cause.
const (
	CauseNoNode       CauseKind = "NoNode"   // the class has no node
	CauseSelector     CauseKind = "Selector" // the Pod's own node constraints exclude the class's nodes
	CauseTaint        CauseKind = "Taint"
	CauseCordon       CauseKind = "Cordon"
	CauseVolume       CauseKind = "Volume"
	CauseSpread       CauseKind = "Spread"
	CauseAntiAffinity CauseKind = "AntiAffinity"
	CauseAffinity     CauseKind = "Affinity"
	CauseCapacity     CauseKind = "Capacity" // a node would fit if its resources were free
	CauseResource     CauseKind = "Resource" // no node has enough of a resource, even when it is empty
	CauseQuota        CauseKind = "Quota"
	CauseRollout      CauseKind = "Rollout" // the new Pods would fit if the old ones were deleted first
	CauseOther        CauseKind = "Other"
)

func newCause(kind CauseKind, l nodelimit.Limit) *Cause {
	c := &Cause{Kind: kind, Fence: l.Fence}
	for _, class := range l.Classes {
		c.Classes = append(c.Classes, class.Name())
	}
	return c
}

// causeOf classifies the reason why no node fits a new Pod.
func (e *Evaluator) causeOf(u *unfit, limit nodelimit.Limit) *Cause {
	c, reason := newCause(CauseOther, limit), u.reason
	c.Detail, c.Rivals = bounded.Shorten(reason.Summary(), 256), u.rivals
	switch stage := reason.Stage; {
	case !slices.ContainsFunc(e.nodes(), limit.Has):
		c.Kind, c.Detail = CauseNoNode, ""
	case stage == placement.StageQuota:
		c.Kind = CauseQuota
	case u.stalls:
		c.Kind = CauseRollout
	case u.full:
		if c.Kind = CauseCapacity; len(reason.Short) > 0 {
			c.Term = reason.Short[0].Resource
		}
	case stage == placement.StageNodeSelector || stage == placement.StageNodeName:
		c.Kind, c.Term, c.Detail = CauseSelector, constraints.Describe(u.own), ""
	case stage == placement.StageResources && len(reason.Short) > 0:
		c.Kind, c.Term = CauseResource, reason.Short[0].Resource
	case stage == placement.StageTaints:
		c.Kind, c.Term = CauseTaint, reason.Term
	case stage == placement.StageUnschedulable:
		c.Kind = CauseCordon
	case stage == placement.StageVolumeBinding || stage == placement.StageVolumeZone:
		c.Kind = CauseVolume
	case stage == placement.StageSpread:
		c.Kind, c.Term = CauseSpread, cmp.Or(reason.TopologyKey, reason.Lacks)
	case stage == placement.StageAntiAffinity:
		c.Kind, c.Term = CauseAntiAffinity, reason.TopologyKey
	case stage == placement.StageAffinity || stage == placement.StageTags:
		c.Kind, c.Term = CauseAffinity, reason.TopologyKey
	}
	return c
}

const previewText = "see what rejects each node"

var moveData = fix.Fix{Kind: fix.MoveData, Actor: fix.User, Text: "move the data to a volume inside the class"}

// describeCause returns the cause in words, and the fix to offer if pendingFixes finds no better one.
func describeCause(c *Cause, limit nodelimit.Limit) Advice {
	addNodes := func(text string) fix.Fix { return fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text} }
	if len(c.Rivals) > 0 && c.Kind != CauseQuota {
		return advise(fmt.Sprintf("its nodes have no room both for it and for %s, which also restarts (%s); the order decides which of them stays Pending", describeObjects(c.Rivals), c.Detail),
			addNodes("add capacity to the class"))
	}
	switch c.Kind {
	case CauseQuota:
		return advise(fmt.Sprintf("a ResourceQuota would reject a new Pod (%s)", c.Detail), fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: "raise the quota"})
	case CauseRollout:
		return advise(fmt.Sprintf("its rollout would stall, because a new Pod does not fit while the old ones run (%s)", c.Detail),
			fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "replace all its Pods at once, for example by scaling it to zero and back"})
	case CauseNoNode:
		return advise(fmt.Sprintf("there is no node in %s", limit), addNodes("add or label a node that matches "+limit.Selector()))
	case CauseSelector:
		return advise(fmt.Sprintf("its %s excludes every node in %s", c.Term, limit), addNodes("add such a node to the class"))
	case CauseTaint:
		return advise(fmt.Sprintf("the nodes in %s that suit it have the taint %s", limit, c.Term), addNodes("provide a node without that taint in the class"))
	case CauseCordon:
		return advise(fmt.Sprintf("the nodes in %s that suit it are cordoned", limit), fix.Fix{Kind: fix.Uncordon, Actor: fix.Admin, Text: repair.UncordonText})
	case CauseVolume:
		return advise(fmt.Sprintf("no node in %s that suits it can reach its volume (%s)", limit, c.Detail), moveData)
	case CauseSpread:
		return advise(fmt.Sprintf("the nodes in %s cannot satisfy its spread over %s", limit, c.Term), addNodes("add a suitable node to each domain"))
	case CauseAntiAffinity:
		return advise(fmt.Sprintf("%s has too few nodes for its Pod anti-affinity", limit), addNodes("add a node with another "+cmp.Or(c.Term, "topology domain")+" to the class"))
	case CauseCapacity:
		return advise(fmt.Sprintf("the nodes in %s are full (%s)", limit, c.Detail), addNodes("add capacity to the class"))
	case CauseResource:
		return advise(fmt.Sprintf("no node in %s has the %s that it requests", limit, c.Term), addNodes("add such a node to the class"))
	}
	return advise(fmt.Sprintf("no node in %s fits (%s)", limit, c.Detail),
		fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: previewText})
}

// addCause records a finding about Pods that find no node. effect starts the message.
func (d *Diagnosis) addCause(v *review.Verdict, reason review.Reason, effect string, c *Cause, limit nodelimit.Limit, object Object) *Problem {
	advice := describeCause(c, limit)
	advice.Problem = effect + ": " + advice.Problem
	problem := d.add(groupOf(object.Namespace, v), reason, advice, object)
	if problem.Cause = cmp.Or(problem.Cause, c); c.Kind == CauseSpread || c.Kind == CauseAntiAffinity || c.Kind == CauseResource {
		problem.Details = []string{c.Detail}
	}
	return problem
}

// addUnfit reports a Pod or template for whose new Pod no node fits. Only what the policy causes is a
// problem. A class that is full at the moment is only a warning, except during an adoption.
func (d *Diagnosis) addUnfit(st *Standing) {
	u, v := st.unfit, &st.evaluation.verdict
	if u == nil || st.Stranded || d.evaluator.Never(st.Object.Namespace) {
		return
	}
	limit := d.limitOf(st.Object.Namespace, v)
	if limit.IsEmpty() && len(u.rivals) == 0 || !st.isPod() && d.stranded[st.Object] != "" {
		return
	}
	c, effect := d.evaluator.causeOf(u, limit), "a new Pod would stay Pending"
	observed := st.isUnschedulable()
	if observed {
		effect = "Pending"
	} else if u.noDaemonNodes {
		effect = "it runs on no node"
	}
	mayStayPending := func(effect string) {
		if problem := d.addCause(v, MayStayPending, effect, c, limit, st.Object); d.Adopting && u.blame != blameConstraint {
			problem.Severity = SeverityProblem
		}
	}
	switch scaling := d.describeScaling(u.pod, limit, c); {
	case scaling != "":
		d.add(groupOf(st.Object.Namespace, v), AwaitingNodePool, advise(scaling), st.Object)
	case u.blame == blameOther && u.moves && st.Workload.Observed.Pending+st.Workload.Observed.Missing == 0:
		mayStayPending("it cannot be restarted to move it, with or without its class")
	case u.blame == blameOther && u.idle && st.Workload.Observed.Pods == 0:
		mayStayPending("it could not start a Pod, with or without its class")
	case u.blame == blameOther && observed && c.Kind == CauseResource: // another class may tolerate the nodes that have it
		d.addCause(v, PendingAnyway, effect, c, limit, st.Object)
	case u.blame == blameOther:
		if observed {
			d.add(groupOf(st.Object.Namespace, v), PendingAnyway, advise("Pending, but not because of its class: "+bounded.Shorten(u.reason.Summary(), 256)), st.Object)
		}
	case observed:
		d.addCause(v, PendingInClass, effect, c, limit, st.Object)
	case c.Kind == CauseNoNode:
		// An autoscaler that we cannot see may serve an idle workload, but a running Pod is at risk.
		if u.blame == blamePolicy {
			if problem := d.addCause(v, NoNodeInClass, effect, c, limit, st.Object); st.Node != "" {
				problem.Severity = SeverityProblem
			}
		}
	case u.full && !u.exceeds || u.blame == blameConstraint:
		mayStayPending(effect)
	default:
		d.addCause(v, PendingInClass, effect, c, limit, st.Object)
	}
}

// addUnsafe reports a Pod or template whose new Pod would preempt others, or may not fit.
func (d *Diagnosis) addUnsafe(st *Standing) {
	if st.victims == "" && st.doubt == "" || d.evaluator.Never(st.Object.Namespace) {
		return
	}
	v := &st.evaluation.verdict
	group, hasLimit := groupOf(st.Object.Namespace, v), !d.limitOf(st.Object.Namespace, v).IsEmpty()
	if st.victims != "" && (hasLimit || d.Adopting) {
		if problem := d.add(group, WouldPreempt, preemptionAdvice(st), st.Object); d.Adopting {
			problem.Severity = SeverityProblem
		}
	}
	reported := d.state.Unread("", state.Pod) != nil && !d.Adopting // once for the whole scan
	if st.doubt != "" && !reported && (hasLimit || d.Adopting && st.Node != "") && !st.Stranded && !st.isUnschedulable() {
		// A workload that has no Pods need not be restarted, so outside an adoption nobody waits for the answer.
		if problem := d.add(group, SchedulingUnknown, doubtAdvice(st), st.Object); !d.Adopting && st.Workload.Observed.Pods == 0 {
			problem.Severity = SeverityNote
		}
	}
}

func preemptionAdvice(st *Standing) Advice {
	verb := "would"
	if st.doubt != "" {
		verb = "may"
	}
	return advise(fmt.Sprintf("to make room for a new Pod, the scheduler %s evict Pods of a lower priority, such as %s", verb, st.victims),
		fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: "add capacity to the class"})
}

func doubtAdvice(st *Standing) Advice {
	return advise("could not determine whether a new Pod would be scheduled (" + st.doubt + ")")
}

// describeObjects names the first few objects.
func describeObjects(objects []Object) string {
	var names []string
	for _, o := range objects[:min(len(objects), Shown)] {
		names = append(names, o.Kind+" "+o.Namespace+"/"+o.Name)
	}
	return bounded.JoinTruncated(names, Shown, len(objects))
}

// describeScaling names the autoscaler that may add a node for a Pod that finds none, or returns "". c may
// be nil if the cause is not known.
func (d *Diagnosis) describeScaling(pod *corev1.Pod, limit nodelimit.Limit, c *Cause) string {
	if c != nil && (c.Kind == CauseVolume || c.Kind == CauseQuota) {
		return ""
	}
	if d.nodePools != nil {
		if pools := d.nodePools(pod); len(pools) > 0 {
			return "no node fits now, but NodePool " + bounded.JoinTruncated(pools, Shown, len(pools)) + " may add one"
		}
	}
	// The autoscaler's next node resembles those that the class has, if any.
	moreNodesHelp := c != nil && slices.Contains([]CauseKind{CauseCapacity, CauseAntiAffinity, CauseRollout}, c.Kind)
	if limit.ScalesFromZero() && (moreNodesHelp || d.evaluator.lacksNodes(limit)) {
		return fmt.Sprintf("no node fits now, but %s has scalesFromZero, so an autoscaler may add one", limit)
	}
	return ""
}

// addNoNode reports an object whose class has no node, unless a node pool can add one.
func (d *Diagnosis) addNoNode(object Object, v *review.Verdict, limit nodelimit.Limit) {
	if missing := d.state.Unread("", state.Node); missing != nil && d.requireClassNodes {
		d.noteUnread(fmt.Errorf("cannot determine whether every class has nodes: %w", missing))
	}
	if d.evaluator.lacksNodes(limit) && !d.hasPool(limit) {
		d.addCause(v, NoNodeInClass, "a new Pod would stay Pending", newCause(CauseNoNode, limit), limit, object)
	}
}

// hasPool reports whether a node pool could add a node to one of the classes, whatever its taints.
func (d *Diagnosis) hasPool(limit nodelimit.Limit) bool {
	return slices.ContainsFunc(limit.Classes, func(class *affinityclass.Class) bool {
		pod := &corev1.Pod{Spec: corev1.PodSpec{Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}}}
		injection, _ := affinityclass.Inject(pod, class)
		injection.Apply(pod)
		return d.describeScaling(pod, limit, nil) != ""
	})
}

// lacksNodes reports whether a limit is known to contain no node.
func (e *Evaluator) lacksNodes(limit nodelimit.Limit) bool {
	return !limit.IsEmpty() && e.state.Unread("", state.Node) == nil && !slices.ContainsFunc(e.nodes(), limit.Has)
}

// addPending reports a Pod that the scheduler rejects although the model finds a node, for example
// because the Pods of other namespaces were not read. Its class is a cause if the scheduler ruled out
// nodes by affinity while there are nodes outside the class.
func (d *Diagnosis) addPending(pod *Pod, v *review.Verdict, limit nodelimit.Limit) {
	if missing := d.state.Unread("", state.Node); missing != nil {
		d.noteUnread(fmt.Errorf("cannot determine whether Pods are Pending because of their class: %w", missing))
		return
	}
	c := newCause(CauseOther, limit)
	reasons, _, _ := strings.Cut(pod.unschedulable, " preemption:")
	if c.Detail = "the scheduler reports: " + reasons; strings.Contains(reasons, "Insufficient") || strings.Contains(reasons, "Too many pods") {
		c.Kind = CauseCapacity
	}
	recreate := fix.Fix{Kind: fix.Recreate, Actor: fix.User, Text: "delete the Pod and create it again"}
	hasOthers := slices.ContainsFunc(d.evaluator.nodes(), func(node *corev1.Node) bool { return !limit.Has(node) })
	switch scaling := d.describeScaling(podrequest.Pod(&review.Request{Pod: pod.Pod}, pod.needs), limit, c); {
	case d.pendingAnyway[pod.object()] && hasOlderInjection(pod, v):
		d.add(groupOf(pod.Namespace, v), PendingAnyway, advise(fmt.Sprintf("Pending, as it would be without a class, but its replacement fits in %s", limit), recreate), pod.object())
	case v.Facts.Injection != nil && len(v.Facts.Injection.Tolerations) > 0 && affinityclass.RecordedInjection(pod.Metadata.Annotations) == nil:
		d.add(groupOf(pod.Namespace, v), PendingAnyway, advise(fmt.Sprintf("Pending: it lacks the tolerations of %s, which its replacement gets", limit), recreate), pod.object())
	case d.evaluator.PredatesInjection(&pod.Pod, v):
		if strings.Contains(reasons, "node affinity") {
			d.add(groupOf(pod.Namespace, v), PendingInClass, advise(fmt.Sprintf("Pending: it was created before %s applied, and its replacement fits", limit), recreate), pod.object())
		}
	case v.Facts.Injection != nil && strings.Contains(reasons, "untolerated taint") && slices.ContainsFunc(v.Facts.Injection.Tolerations, pod.lacksToleration):
		d.add(groupOf(pod.Namespace, v), PendingInClass, advise(fmt.Sprintf("Pending: it was created before %s got its tolerations", limit), recreate), pod.object())
	case scaling != "":
		d.add(groupOf(pod.Namespace, v), AwaitingNodePool, advise(scaling), pod.object())
	case d.evaluator.lacksNodes(limit):
		d.addCause(v, PendingInClass, "Pending", newCause(CauseNoNode, limit), limit, pod.object())
	case hasOthers && strings.Contains(reasons, "node affinity"):
		d.addCause(v, PendingInClass, "Pending", c, limit, pod.object())
	}
}

// hasOlderInjection reports whether a Pod was injected with other classes or tolerations than its
// replacement would be.
func hasOlderInjection(pod *Pod, v *review.Verdict) bool {
	past, next := affinityclass.RecordedInjection(pod.Metadata.Annotations), v.Facts.Injection
	return past != nil && next != nil && (!slices.Equal(past.Classes, next.Classes) || slices.ContainsFunc(next.Tolerations, pod.lacksToleration))
}

func (p *Pod) lacksToleration(wanted corev1.Toleration) bool {
	return !slices.ContainsFunc(p.Spec.Tolerations, func(t corev1.Toleration) bool { return t.MatchToleration(&wanted) })
}

// addObservedDenial reports a workload whose Pods the server denies although its template passes.
func (d *Diagnosis) addObservedDenial(record *WorkloadRecord) {
	seen := &record.Observed
	effect := "it " + (&Workload{Missing: seen.Missing}).Lacks()
	if seen.Gated > 0 {
		effect = fmt.Sprintf("%d of its Pods stay gated", seen.Gated)
	}
	advice := advise(fmt.Sprintf("%s, and the server has denied them although the template passes. The last denial was: %s", effect, bounded.Shorten(seen.Denial.Message, 1024)),
		fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: "if the cause was just fixed, wait for the controller's next attempt; otherwise look for another webhook or controller that changes the Pods"})
	d.add(groupOf(record.Object.Namespace, &record.Worst.evaluation.verdict), PodsDenied, advice, record.Object).Workload = record.Object
}
