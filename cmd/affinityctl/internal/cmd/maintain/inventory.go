package maintain

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file collects the input of a node maintenance plan: the Pods and Kairon Machines (virtual
// machines) to move, the pending Pods, and notes about data that could not be read.

// inventory collects the objects that a plan needs and a state.State does not keep: the complete
// Pods and Machines of the selected nodes, and the pending Pods.
type inventory struct {
	// includes reports whether to keep the Pods and Machines of a node.
	includes func(node string) bool
	// progress is called with the number of objects read so far.
	progress func(objects int)
	coverage *source.Coverage // tracks what a snapshot lacks; nil for a live cluster

	read     int
	replicas disruption.Replicas
	pods     map[types.NamespacedName]*corev1.Pod
	machines map[types.NamespacedName]*placement.Request
	waiting  map[types.NamespacedName]*placement.Request // Pods that have no node
	// unowned maps each Pod without an owner to its node. Such a Pod may be a placeholder from an
	// earlier run.
	unowned map[types.NamespacedName]string
}

// newInventory returns an empty inventory.
func newInventory(includes func(string) bool, progress func(int), seen *source.Coverage) *inventory {
	return &inventory{
		includes: includes, progress: progress, coverage: seen, pods: map[types.NamespacedName]*corev1.Pod{},
		machines: map[types.NamespacedName]*placement.Request{}, waiting: map[types.NamespacedName]*placement.Request{}, unowned: map[types.NamespacedName]string{},
	}
}

// observe is called for each object that is loaded.
func (s *inventory) observe(kind schema.GroupKind, object client.Object) {
	s.read++
	s.progress(s.read)
	s.coverage.Observe(kind, object)
	s.replicas.Observe(object)
	key := client.ObjectKeyFromObject(object)
	switch o := object.(type) {
	case *corev1.Pod:
		s.observePod(key, o)
	case *unstructured.Unstructured:
		if kind != state.Machine {
			return
		}
		delete(s.machines, key)
		if machine, err := source.PlacementRequest(o); err == nil && s.includes(machine.NodeName) { // the State reports invalid Machines
			s.machines[key] = machine
		}
	}
}

func (s *inventory) observePod(key types.NamespacedName, pod *corev1.Pod) {
	delete(s.pods, key)
	delete(s.waiting, key)
	switch on := pod.Spec.NodeName; {
	case on == "" && pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed:
		if request, err := placement.FromPod(pod); err == nil && pod.DeletionTimestamp == nil { // the scheduler skips invalid and deleted Pods
			s.waiting[key] = request
		}
		return
	case s.includes(on):
		s.pods[key] = pod
	}
	if len(pod.OwnerReferences) == 0 {
		s.unowned[key] = pod.Spec.NodeName
	}
}

// fillQuestion adds the named nodes with their Pods and Machines to the planner's input. read must
// hold complete Nodes and PodDisruptionBudgets.
func (s *inventory) fillQuestion(q *maintenance.Question, read *state.State, names []string) {
	q.Snapshot, q.Hosts = read.Placement(), state.Objects[*corev1.Node](read, state.Node)
	q.Budgets, q.Standing = map[types.NamespacedName]*policyv1.PodDisruptionBudget{}, map[types.NamespacedName]string{}
	for _, budget := range state.Objects[*policyv1.PodDisruptionBudget](read, state.DisruptionBudget) {
		q.Budgets[client.ObjectKeyFromObject(budget)] = budget
	}
	on := map[string]*surge.Candidate{}
	for _, name := range names {
		node, _ := state.Object[*corev1.Node](read, state.Node, types.NamespacedName{Name: name})
		on[name] = &surge.Candidate{Node: node}
		q.Nodes = append(q.Nodes, on[name])
		key := q.Placeholder.Key(name)
		if at, stands := s.unowned[key]; stands {
			q.Standing[key] = at
		}
	}
	for _, pod := range s.pods {
		if candidate := on[pod.Spec.NodeName]; candidate != nil {
			candidate.Pods = append(candidate.Pods, pod)
			s.coverage.AddPod(pod)
		}
	}
	for _, machine := range s.machines {
		if on[machine.NodeName] != nil {
			q.Machines = append(q.Machines, machine)
		}
	}
	q.Waiting = slices.Collect(maps.Values(s.waiting))
	for _, all := range [][]*placement.Request{q.Machines, q.Waiting} {
		slices.SortFunc(all, func(a, b *placement.Request) int {
			return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
		})
	}
}

// pendingNotes describes the Pods without a node, of which competing could take capacity.
func (s *inventory) pendingNotes(competing int) (notes []string) {
	if competing > 0 {
		notes = append(notes, output.Plural(competing, "Pod")+" without a node may use free capacity first: a placement counts as certain only if there is enough for both")
	}
	if stuck := len(s.waiting) - competing; stuck > 0 {
		notes = append(notes, "the plan ignores "+output.Plural(stuck, "pending Pod")+" that no node accepts")
	}
	return notes
}

// unreadNotes returns notes about missing input. Those in unread make the plan uncertain, and those
// in notes are informational.
func (s *inventory) unreadNotes(read *state.State) (unread, notes []string) {
	for _, kind := range []struct {
		schema.GroupKind
		unknown string
	}{
		{state.DisruptionBudget, "one could still block a drain"},
		{state.AffinityClass, "a placeholder may be scheduled outside the class of the evicted Pods"},
		{state.ResourceQuota, "quotas are not checked"},
		{state.PriorityClass, "Pods without spec.priority are assumed to have priority 0"},
		{state.Namespace, "affinity terms with a non-empty namespaceSelector are assumed not to match"},
		{state.Machine, "Machines are not included in the plan"},
	} {
		missing := read.Unread("", kind.GroupKind)
		if missing == nil || s.coverage != nil && kind.GroupKind != state.DisruptionBudget {
			continue // other kinds missing from a snapshot are reported below
		}
		unread = append(unread, state.Resource(kind.GroupKind)+" were not read: "+kind.unknown+" ("+missing.Error()+")")
	}
	if s.coverage == nil {
		return unread, nil
	}
	nodes := surge.NewSurvey("")
	for _, node := range state.Objects[*corev1.Node](read, state.Node) {
		nodes.AddNode(node)
	}
	unread = slices.Concat(unread, drain.MissingMachinesNotes(read, nodes), s.coverage.NamespaceNotes(read))
	return unread, slices.DeleteFunc(s.coverage.Notes(read), func(note string) bool { return slices.Contains(unread, note) })
}
