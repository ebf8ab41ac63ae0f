package surge

import (
	"fmt"
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Question is a drain that is being thought of. The snapshot and the survey were
// filled with the same objects; while it is answered, nobody else may read the snapshot.
type Question struct {
	Snapshot    *placement.Snapshot
	Survey      *Survey
	Mode        Mode
	Placeholder Placeholder
	Budget      *Budget              // nil when the user keeps none
	Scheduler   *placement.Scheduler // nil for a kube-scheduler without a configuration
	// ClassOf are the nodes of the class to which a Pod that leaves belongs, nil for none;
	// where it is nil itself, no Pod has a class.
	ClassOf func(*v1.Pod) *v1.NodeSelector
}

// Report is what a reservation for a drain is worth, as things stand.
type Report struct {
	Candidate string
	Mode      Mode
	Leaving   []types.NamespacedName // the Pods that have to land elsewhere, sorted
	// Standing is the node of the placeholder that an earlier run had applied, empty
	// for none: the Pod of the same namespace and name that nobody owns. It is taken
	// for what this reservation is about, so it neither leaves nor is a neighbour.
	Standing string
	Earlier  types.NamespacedName // its name; zero for none
	// Bound are the labels that the placeholder requires since Pods that leave are bound by
	// them, each with one of the Pods.
	Bound map[string]types.NamespacedName
	// Marks are the keys of taints of the node that are taken to say that it is being
	// maintained: the placeholder does not tolerate them, and a new node has none of them.
	Marks []string
	// Placeholder is nil when there is nothing to reserve or something is refused.
	Placeholder *v1.Pod

	DrainSized, WholeNode *Size // both, whatever the mode

	// Hosts are those that could take the placeholder of either size, by name, and
	// which of the Pods that leave each of them refuses.
	Hosts []Host
	// Elsewhere is, for every Pod that leaves, its place in the rest of the cluster.
	Elsewhere []Place
	// Machines are the places of the Machines that leave, which land among the Pods. A
	// placeholder Pod reserves nothing for them.
	Machines []Place
	// New is how they would fare on a node that is added, and Types the same of the other
	// instance types of its pool.
	New   *Twin
	Types []*Twin

	Residuals  []Residual // why occupied hosts take a whole node's worth; by host
	Narrowings []Narrowing
	Holds      []Hold // PodDisruptionBudgets that would hold up the drain; by name
	Unmodelled []Unmodelled
	Unmanaged  []types.NamespacedName // Pods that nothing creates again
	// Terminating are those of Leaving that are being deleted already. They count all
	// the same: whether something creates them again is not known.
	Terminating []types.NamespacedName
}

// Size is the reservation of the report's own mode.
func (r *Report) Size() *Size {
	if r.Mode == WholeNode {
		return r.WholeNode
	}
	return r.DrainSized
}

// Host is a node, and the Pods that it refuses when all are to run there: the
// others have a place.
type Host struct {
	Node    string
	Refused []Refused
}

// Refused is a Pod that a host does not take beside the others.
type Refused struct {
	Pod    types.NamespacedName
	Reason *placement.Reason
	Class  Class
}

// audit is a question while it is being answered.
type audit struct {
	*Question
	placeholder Placeholder // the question's, with what is found out
	candidate   *Candidate
	leaving     []*v1.Pod
	standing    types.NamespacedName // the placeholder that is there already; zero for none
	requests    []*placement.Request // of those that leave, in the same order
	machines    []types.NamespacedName
	cordoned    *placement.Overlay // nobody has left yet
	drained     *placement.Overlay // all have
	report      *Report
}

// Audit answers. Where Pods land one after another, it is by priority and else by
// name; each sees those placed before it, none the Pods that leave as they are
// now. The error is ErrNoNode, a *NoLabelError, or says which Pod's selector
// cannot be read.
func Audit(q *Question) (*Report, error) {
	a, err := begin(q)
	if err != nil {
		return nil, err
	}
	a.elsewhere()
	a.bind()
	if a.report.DrainSized, err = a.size(DrainSized); err != nil {
		return nil, err
	}
	if a.report.WholeNode, err = a.size(WholeNode); err != nil {
		return nil, err
	}
	a.report.Hosts = a.hosts()
	a.report.DrainSized.unplaced(a.report.Hosts)
	a.report.WholeNode.unplaced(a.report.Hosts)
	if a.report.New, err = a.twin(a.candidate.Node); err != nil {
		return nil, err
	}
	if a.report.Types, err = a.types(); err != nil {
		return nil, err
	}
	a.report.Residuals = a.residuals()
	a.report.Holds = Holds(a.Survey.budgets, a.leaving)
	a.unmodelled()
	return a.report, a.narrow()
}

func begin(q *Question) (*audit, error) {
	candidate, err := q.Survey.Candidate()
	if err != nil {
		return nil, err
	}
	a := &audit{Question: q, candidate: candidate}
	a.report = &Report{Candidate: candidate.Node.Name, Mode: q.Mode}
	a.stands()
	a.leaving = candidate.Reschedulable()
	for _, pod := range a.leaving {
		request, err := placement.FromPod(pod)
		if err != nil {
			return nil, err
		}
		a.requests = append(a.requests, request.Anew())
		a.report.Leaving = append(a.report.Leaving, keyOf(pod))
	}
	a.machines = sortKeys(slices.Collect(maps.Keys(q.Survey.machines)))
	a.cordoned = q.Snapshot.Drain(candidate.Node.Name, nil)
	a.cordoned.Scheduler = q.Scheduler
	a.drained = a.emptied()
	a.placeholder = q.Placeholder
	for _, key := range Marks([]*v1.Node{candidate.Node}, a.others(), a.leaving) {
		if !passing(key) && !slices.Contains(q.Placeholder.Maintenance, key) {
			a.report.Marks = append(a.report.Marks, key)
		}
	}
	a.placeholder.Maintenance = slices.Concat(q.Placeholder.Maintenance, a.report.Marks)
	_, err = a.placeholder.required(candidate.Node)
	return a, err
}

// emptied is the cluster once all have left.
func (a *audit) emptied() *placement.Overlay {
	o := a.Snapshot.Drain(a.candidate.Node.Name, append(slices.Clone(a.report.Leaving), a.standing), a.machines...)
	o.Scheduler = a.Scheduler
	return o
}

// stands leaves out the placeholder that is there already. It is known by its
// whole name: a label anyone may set.
func (a *audit) stands() {
	key := a.Placeholder.Key(a.candidate.Node.Name)
	if a.report.Standing = a.Survey.standing(key); a.report.Standing == "" {
		return
	}
	a.standing, a.report.Earlier = key, key
	a.candidate.Pods = slices.DeleteFunc(a.candidate.Pods, func(pod *v1.Pod) bool { return keyOf(pod) == key })
}

// hosts judges every host that could take the placeholder of either size.
func (a *audit) hosts() []Host {
	all := slices.Concat(a.report.DrainSized.Absorb, a.report.WholeNode.Absorb)
	slices.Sort(all)
	var hosts []Host
	for _, lodging := range a.drained.Together(a.requests, slices.Compact(all)) {
		refused, _ := a.refusals(lodging)
		hosts = append(hosts, Host{lodging.Node, refused})
	}
	return hosts
}

// refusals names those that a node refuses: the Pods that leave, and the Machines after them.
func (a *audit) refusals(of placement.OnNode) (pods, machines []Refused) {
	for _, r := range of.Refused {
		if machine := r.Request - len(a.requests); machine >= 0 {
			machines = append(machines, Refused{a.machines[machine], r.Reason, Classify(r.Reason)})
		} else {
			pods = append(pods, Refused{a.report.Leaving[r.Request], r.Reason, Classify(r.Reason)})
		}
	}
	return pods, machines
}

// request makes a placeholder of a size into a request.
func (a *audit) request(r *Reservation, placeholder *Placeholder) (*v1.Pod, *placement.Request, error) {
	pod, err := placeholder.Pod(a.candidate, r)
	if err != nil {
		return nil, nil, err
	}
	request, err := placement.FromPod(pod)
	if err != nil {
		return nil, nil, fmt.Errorf("read placeholder: %w", err)
	}
	return pod, request, nil
}
