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
	coverage *source.Coverage // tracks what a snapshot lacks; nil for a live cluster, where calls that record do nothing

	objectsRead int
	replicas    disruption.Replicas
	pods        map[types.NamespacedName]*corev1.Pod
	machines    map[types.NamespacedName]*placement.Request
	waiting     map[types.NamespacedName]*placement.Request // Pods that have no node
	// unowned maps each Pod without an owner to its node. Such a Pod may be a placeholder from an
	// earlier run.
	unowned map[types.NamespacedName]string
}

// newInventory returns an empty inventory.
func newInventory(includes func(string) bool, progress func(int), coverage *source.Coverage) *inventory {
	return &inventory{
		includes: includes,
		progress: progress,
		coverage: coverage,
		pods:     map[types.NamespacedName]*corev1.Pod{},
		machines: map[types.NamespacedName]*placement.Request{},
		waiting:  map[types.NamespacedName]*placement.Request{},
		unowned:  map[types.NamespacedName]string{},
	}
}

// observe is called for each object that is loaded.
func (s *inventory) observe(kind schema.GroupKind, object client.Object) {
	s.objectsRead++
	s.progress(s.objectsRead)
	s.coverage.Observe(object)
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
		machine, err := source.PlacementRequest(o)
		if err != nil {
			return // the State reports invalid Machines
		}
		if s.includes(machine.NodeName) {
			s.machines[key] = machine
		}
	}
}

// observePod records a Pod, replacing any earlier version of it.
func (s *inventory) observePod(key types.NamespacedName, pod *corev1.Pod) {
	delete(s.pods, key)
	delete(s.waiting, key)

	finished := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	isPending := pod.Spec.NodeName == "" && !finished
	if isPending {
		// The scheduler skips invalid and deleted Pods.
		if request, err := placement.FromPod(pod); err == nil && pod.DeletionTimestamp == nil {
			s.waiting[key] = request
		}
		return
	}

	if s.includes(pod.Spec.NodeName) {
		s.pods[key] = pod
	}
	if len(pod.OwnerReferences) == 0 {
		s.unowned[key] = pod.Spec.NodeName
	}
}

// fillQuestion adds the named nodes with their Pods and Machines to the planner's input. read must
// hold complete Nodes and PodDisruptionBudgets.
func (s *inventory) fillQuestion(q *maintenance.Question, read *state.State, names []string) {
	q.Snapshot = read.Placement()
	q.Hosts = state.Objects[*corev1.Node](read, state.Node) // all nodes; q.Nodes gets those to maintain
	q.Budgets = map[types.NamespacedName]*policyv1.PodDisruptionBudget{}
	for _, budget := range state.Objects[*policyv1.PodDisruptionBudget](read, state.DisruptionBudget) {
		q.Budgets[client.ObjectKeyFromObject(budget)] = budget
	}

	// Add the nodes to maintain. An earlier run may have left a placeholder for one, which is recognized by its name.
	// q.ExistingPlaceholders maps each such placeholder to the node that it runs on.
	candidates := map[string]*surge.Candidate{}
	q.ExistingPlaceholders = map[types.NamespacedName]string{}
	for _, name := range names {
		node, _ := state.Object[*corev1.Node](read, state.Node, types.NamespacedName{Name: name})
		candidates[name] = &surge.Candidate{Node: node}
		q.Nodes = append(q.Nodes, candidates[name])

		placeholder := q.Placeholder.Key(name)
		if placeholderNode, exists := s.unowned[placeholder]; exists {
			q.ExistingPlaceholders[placeholder] = placeholderNode
		}
	}

	// What runs on those nodes.
	for _, pod := range s.pods {
		if candidate := candidates[pod.Spec.NodeName]; candidate != nil {
			candidate.Pods = append(candidate.Pods, pod)
			s.coverage.AddPod(pod)
		}
	}
	for _, machine := range s.machines {
		if candidates[machine.NodeName] != nil {
			q.Machines = append(q.Machines, machine)
		}
	}

	slices.SortFunc(q.Machines, compareNames)
	q.Waiting = slices.SortedFunc(maps.Values(s.waiting), compareNames)
}

func compareNames(a, b *placement.Request) int {
	return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
}

// pendingNotes describes the Pods without a node. competing is the number of them that could take capacity.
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
	fromSnapshot := s.coverage != nil
	for _, kind := range []struct {
		schema.GroupKind
		consequence string
	}{
		{state.DisruptionBudget, "one could still block a drain"},
		{state.AffinityClass, "a placeholder may be scheduled outside the class of the evicted Pods"},
		{state.ResourceQuota, "quotas are not checked"},
		{state.PriorityClass, "Pods without spec.priority are assumed to have priority 0"},
		{state.Namespace, "affinity terms with a non-empty namespaceSelector are assumed not to match"},
		{state.Machine, "Machines are not included in the plan"},
	} {
		missing := read.Unread("", kind.GroupKind)
		if missing == nil {
			continue
		}
		if fromSnapshot && kind.GroupKind != state.DisruptionBudget {
			continue // other kinds missing from a snapshot are reported below
		}
		unread = append(unread, state.Resource(kind.GroupKind)+" were not read: "+kind.consequence+" ("+missing.Error()+")")
	}
	if !fromSnapshot {
		return unread, nil
	}

	// The survey only has to show whether some node can run Machines, so it names no node to drain.
	nodes := surge.NewSurvey("")
	for _, node := range state.Objects[*corev1.Node](read, state.Node) {
		nodes.AddNode(node)
	}
	unread = slices.Concat(unread, disruption.MissingMachinesNotes(read, nodes), s.coverage.NamespaceNotes(read))
	notes = slices.DeleteFunc(s.coverage.Notes(read), func(note string) bool { return slices.Contains(unread, note) })
	return unread, notes
}
