package surge

import (
	"fmt"
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// This file checks, before a node is drained, whether the evicted Pods could use the capacity that
// a placeholder Pod reserves for them. Audit is the entry point, and lists the steps in order.
//
// The candidate is the node to be drained. The placeholder is an idle Pod that is created before the
// drain, and a host is an existing node that fits it. A Machine is a Kairon virtual machine. Each evicted
// Pod or Machine has a placement.Request, which describes its replacement to the scheduler model.

// Question is the input to Audit: a drain to evaluate. Snapshot and Survey must contain the same
// objects, and the snapshot must not be used concurrently.
type Question struct {
	Snapshot    *placement.Snapshot
	Survey      *Survey
	Mode        Mode
	Placeholder Placeholder
	Budget      *Budget              // optional
	Scheduler   *placement.Scheduler // nil for the default configuration
	// ClassOf returns the node selector of a Pod's AffinityClass, or nil if the Pod has none. The
	// field may be nil.
	ClassOf func(*v1.Pod) *v1.NodeSelector
	// Replacements holds the Pods that replace the evicted ones. The field may be nil.
	Replacements Replacements
}

// Report describes the placeholder for a drain and how well it protects the evicted Pods.
type Report struct {
	Candidate string // the node to be drained
	Mode      Mode
	Leaving   []types.NamespacedName // Pods that must be rescheduled, sorted
	// PlaceholderNode is the node of the placeholder that an earlier run created, if any. That is an
	// ownerless Pod with the placeholder's namespace and name. The audit neither evicts it nor
	// counts it as a neighbour.
	PlaceholderNode string
	Earlier         types.NamespacedName // name of that placeholder, if any
	// Bound maps each label that the placeholder requires on behalf of the evicted Pods to one Pod
	// that needs it.
	Bound map[string]types.NamespacedName
	// Marks lists the keys of the node's taints that appear to mark it for maintenance. The
	// placeholder does not tolerate them. A new node has them too, because only the user knows otherwise.
	Marks []string
	// Placeholder is nil if there is nothing to reserve or a resource cannot be reserved.
	Placeholder *v1.Pod

	DrainSized, WholeNode *Size // both are set in either mode

	// Hosts lists, by name, the nodes that fit a placeholder of either size, with the evicted Pods
	// that each would reject.
	Hosts []Host
	// Elsewhere is the predicted destination of each evicted Pod among the remaining nodes.
	Elsewhere []Place
	// Machines is the same for the evicted Machines, which are placed together with the Pods. The
	// placeholder reserves nothing for them.
	Machines []Place
	// New is the result for a new node like the candidate. Types holds the results for the other
	// instance types in its pool.
	New   *Twin
	Types []*Twin

	Residuals  []Residual // why occupied hosts fit a whole-node placeholder, sorted by host
	Narrowings []Narrowing
	Holds      []Hold // PodDisruptionBudgets that block or slow the drain, sorted by name
	Unmodelled []Unmodelled
	Unmanaged  []types.NamespacedName // Pods without a controller to recreate them
	// Terminating lists the Pods in Leaving that are already being deleted. They still count,
	// because a controller may recreate them.
	Terminating []types.NamespacedName
}

// Size returns the reservation for the report's mode.
func (r *Report) Size() *Size {
	if r.Mode == WholeNode {
		return r.WholeNode
	}
	return r.DrainSized
}

// Host is a node and the evicted Pods that it would reject if all of them tried to run there.
type Host struct {
	Node    string
	Refused []Refused
}

// Refused is a Pod that does not fit on a host together with the other evicted Pods.
type Refused struct {
	Pod    types.NamespacedName
	Reason *placement.Reason
	Class  Class
}

// auditor holds the state of one call to Audit.
type auditor struct {
	*Question
	placeholder Placeholder // the Question's placeholder, plus derived constraints
	candidate   *Candidate
	leaving     []*v1.Pod
	requests    []*placement.Request // parallel to leaving
	machines    []types.NamespacedName
	cordoned    *placement.Overlay // the cluster before any eviction
	drained     *placement.Overlay // the cluster after all evictions
	report      *Report
}

// Audit evaluates a drain. It places the evicted Pods by priority and then by name. Each Pod sees
// those placed before it, and none sees the original Pods on the drained node. A Pod that finds no node
// preempts Pods of a lower priority, or else is tried once more after the others. The error is ErrNoNode, a
// *NoLabelError, or describes an invalid Pod.
func Audit(q *Question) (*Report, error) {
	a, err := newAuditor(q)
	if err != nil {
		return nil, err
	}

	// The steps below fill in the report, and later steps read what earlier ones have stored there.
	report := a.report

	// Find where the evicted Pods go without a placeholder.
	a.placeEvicted()

	// Find the existing nodes that fit the placeholder, in both sizes: that of the evicted Pods, and a whole node.
	a.constrainPlaceholder()
	if report.DrainSized, err = a.evaluateSize(DrainSized); err != nil {
		return nil, err
	}
	if report.WholeNode, err = a.evaluateSize(WholeNode); err != nil {
		return nil, err
	}

	// Check whether those nodes would also accept the evicted Pods.
	report.Hosts = a.evaluateHosts()
	report.DrainSized.collectUnplaced(report.Hosts)
	report.WholeNode.collectUnplaced(report.Hosts)

	// Check the nodes that an autoscaler could add. A twin is a new node modelled on an existing one.
	if report.New, err = a.evaluateTwin(a.candidate.Node); err != nil {
		return nil, err
	}
	if report.Types, err = a.evaluateOtherTypes(); err != nil {
		return nil, err
	}

	// Add the explanations: why occupied nodes fit, which PodDisruptionBudgets block or slow the drain, what
	// could not be evaluated, and which nodes the placeholder loses through each label that it requires.
	report.Residuals = a.findResiduals()
	report.Holds = NewDisruptionBudgets(a.Survey.budgets).Holds(slices.Concat(a.leaving, a.candidate.Unreplaced()))
	a.collectCaveats()
	err = a.evaluateNarrowings()
	return report, err
}

func newAuditor(q *Question) (*auditor, error) {
	candidate, err := q.Survey.Candidate()
	if err != nil {
		return nil, err
	}
	candidate.Replacements = q.Replacements
	a := &auditor{Question: q, candidate: candidate}
	a.report = &Report{Candidate: candidate.Node.Name, Mode: q.Mode}
	a.excludeExistingPlaceholder()

	a.leaving = candidate.Reschedulable()
	var replacements []*v1.Pod
	for _, pod := range a.leaving {
		request, err := q.Replacements.Request(pod)
		if err != nil {
			return nil, err
		}
		a.requests = append(a.requests, request)
		replacements = append(replacements, q.Replacements.pod(pod))
		a.report.Leaving = append(a.report.Leaving, keyOf(pod))
	}
	a.machines = sortKeys(slices.Collect(maps.Keys(q.Survey.machines)))

	a.cordoned = q.Snapshot.Drain(candidate.Node.Name, nil)
	a.cordoned.Scheduler = q.Scheduler
	a.drained = a.newDrainedOverlay()

	// The placeholder must not tolerate the taints that mark the node for maintenance. Marks guesses them, and this
	// adds those that the user did not list. A transient taint, such as that of a cordon, needs no entry, because the
	// placeholder never tolerates one.
	for _, key := range Marks([]*v1.Node{candidate.Node}, a.otherNodes(), replacements) {
		if !taints.IsTransient(key) && !slices.Contains(q.Placeholder.Maintenance, key) {
			a.report.Marks = append(a.report.Marks, key)
		}
	}
	a.placeholder = q.Placeholder
	a.placeholder.Maintenance = slices.Concat(q.Placeholder.Maintenance, a.report.Marks)

	// Fail early if the node lacks a label in Placeholder.Same.
	_, err = a.placeholder.nodeAffinity(candidate.Node)
	return a, err
}

// newDrainedOverlay returns the cluster after all evictions.
func (a *auditor) newDrainedOverlay() *placement.Overlay {
	// Besides the Pods that move, remove an earlier run's placeholder and the Pods that are not replaced.
	// If there is no such placeholder, Earlier is empty and matches no Pod.
	gone := append(slices.Clone(a.report.Leaving), a.report.Earlier)
	for _, pod := range a.candidate.Pods {
		if a.Replacements.isNotReplaced(pod) {
			gone = append(gone, keyOf(pod))
		}
	}
	o := a.Snapshot.Drain(a.candidate.Node.Name, gone, a.machines...)
	o.Scheduler = a.Scheduler
	return o
}

// excludeExistingPlaceholder finds the placeholder from an earlier run and leaves it out of the
// drain: it records the placeholder in the report, and removes it from a.candidate.Pods. It matches by
// namespace and name, because anyone can set a label.
func (a *auditor) excludeExistingPlaceholder() {
	key := a.Placeholder.Key(a.candidate.Node.Name)
	node := a.Survey.pods[key].node
	if node == "" || !a.Survey.pods[key].ownerless {
		return // no earlier run has left a placeholder
	}

	a.report.PlaceholderNode = node
	a.report.Earlier = key
	a.candidate.Pods = slices.DeleteFunc(a.candidate.Pods, func(pod *v1.Pod) bool { return keyOf(pod) == key })
}

// evaluateHosts simulates the evicted Pods on every node that fits a placeholder of either size.
// Size.Absorb lists those nodes.
func (a *auditor) evaluateHosts() []Host {
	all := slices.Concat(a.report.DrainSized.Absorb, a.report.WholeNode.Absorb)
	slices.Sort(all)

	var hosts []Host
	for _, onNode := range a.drained.Together(a.requests, slices.Compact(all)) {
		refused, _ := a.splitRefusals(onNode) // a.requests has no Machines
		hosts = append(hosts, Host{Node: onNode.Node, Refused: refused})
	}
	return hosts
}

// splitRefusals splits a node's rejected requests into Pods and Machines. The requests are
// numbered as in allEvicted, with the Machines last.
func (a *auditor) splitRefusals(onNode placement.OnNode) (pods, machines []Refused) {
	for _, r := range onNode.Refused {
		isMachine := r.Request >= len(a.requests)
		if isMachine {
			machine := r.Request - len(a.requests)
			machines = append(machines, Refused{a.machines[machine], r.Reason, Classify(r.Reason)})
		} else {
			pods = append(pods, Refused{a.report.Leaving[r.Request], r.Reason, Classify(r.Reason)})
		}
	}
	return pods, machines
}

// placeholderRequest builds the placeholder Pod for a reservation, and its placement request.
func (a *auditor) placeholderRequest(r *Reservation, placeholder *Placeholder) (*v1.Pod, *placement.Request, error) {
	pod, err := placeholder.Pod(a.candidate, r)
	if err != nil {
		return nil, nil, err
	}
	request, err := placeholder.Request(pod)
	if err != nil {
		return nil, nil, fmt.Errorf("read placeholder: %w", err)
	}
	return pod, request, nil
}

// Unmodelled lists a Pod's features that the audit could not evaluate (What) and the object kinds
// that were not loaded (Unread).
type Unmodelled struct {
	Pod          types.NamespacedName
	What, Unread []string // sorted
}

// collectCaveats fills the report's Unmodelled, Terminating and Unmanaged lists.
func (a *auditor) collectCaveats() {
	for i, pod := range a.leaving {
		key := keyOf(pod)
		if p := a.report.Elsewhere[i].Preview; p.Unknown() != nil {
			a.report.Unmodelled = append(a.report.Unmodelled, Unmodelled{key, p.Unmodelled, p.Unread})
		}
		if pod.DeletionTimestamp != nil {
			a.report.Terminating = append(a.report.Terminating, key)
		}
		if metav1.GetControllerOf(pod) == nil {
			a.report.Unmanaged = append(a.report.Unmanaged, key)
		}
	}
}
