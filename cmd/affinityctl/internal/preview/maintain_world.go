package preview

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
)

// Site is what a plan for several nodes reads beside a State: it keeps whole what is on
// them, and no other Pods.
type Site struct {
	// Of says whether what is on a node is kept.
	Of func(node string) bool
	// Told hears how many objects were read.
	Told func(objects int)
	Seen *Seen // tells what a dump lacks

	read     int
	pods     map[types.NamespacedName]*corev1.Pod
	machines map[types.NamespacedName]*placement.Request
	waiting  map[types.NamespacedName]*placement.Request // Pods that have no node
	// unowned are the nodes of Pods that nobody owns, placeholders of an earlier run maybe.
	unowned map[types.NamespacedName]string
}

// NewSite knows of nothing yet.
func NewSite(of func(string) bool, told func(int), seen *Seen) *Site {
	return &Site{
		Of: of, Told: told, Seen: seen, pods: map[types.NamespacedName]*corev1.Pod{},
		machines: map[types.NamespacedName]*placement.Request{}, waiting: map[types.NamespacedName]*placement.Request{}, unowned: map[types.NamespacedName]string{},
	}
}

// Object records one that a State is told of.
func (s *Site) Object(kind schema.GroupKind, object client.Object) {
	s.read++
	s.Told(s.read)
	s.Seen.Object(kind, object)
	key := client.ObjectKeyFromObject(object)
	switch o := object.(type) {
	case *corev1.Pod:
		s.pod(key, o)
	case *unstructured.Unstructured:
		if kind != state.Machine {
			return
		}
		delete(s.machines, key)
		if machine, err := RequestOf(o); err == nil && s.Of(machine.NodeName) { // else the State says what is wrong with it
			s.machines[key] = machine
		}
	}
}

func (s *Site) pod(key types.NamespacedName, pod *corev1.Pod) {
	delete(s.pods, key)
	delete(s.waiting, key)
	switch on := pod.Spec.NodeName; {
	case on == "" && pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed:
		if request, err := placement.FromPod(pod); err == nil { // else no scheduler takes it either
			s.waiting[key] = request
		}
		return
	case s.Of(on):
		s.pods[key] = pod
	}
	if len(pod.OwnerReferences) == 0 {
		s.unowned[key] = pod.Spec.NodeName
	}
}

// Ask fills a question with the nodes of a plan and what is on them. The State keeps nodes
// and PodDisruptionBudgets whole.
func (s *Site) Ask(q *maintenance.Question, read *state.State, names []string) {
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
			s.Seen.Asked(pod)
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

// Waits notes the Pods that wait for a node; nil where there are none.
func (s *Site) Waits() []string {
	if len(s.waiting) == 0 {
		return nil
	}
	return []string{plural(len(s.waiting), "Pod") + " without a node may take room first: a place is sure only where there is enough for them too"}
}

// Unread says, a sentence each, what could not be read and what is not known for it; then
// what else a dump lacks.
func (s *Site) Unread(read *state.State) (unread, notes []string) {
	for _, kind := range []struct {
		schema.GroupKind
		unknown string
	}{
		{state.DisruptionBudget, "whether one holds up a drain is not known"},
		{state.AffinityClass, "which nodes a class has is not known, so a placeholder may land where the Pods may not"},
		{state.ResourceQuota, "whether one refuses a Pod is not known"},
		{state.PriorityClass, "priorities that only a class tells are taken for 0"},
		{state.Namespace, "a namespaceSelector is taken not to match, unless it matches all"},
		{state.Machine, "where virtual machines are is not known"},
	} {
		missing := read.Unread("", kind.GroupKind)
		if missing == nil || s.Seen != nil && kind.GroupKind != state.DisruptionBudget {
			continue // what else a dump lacks is told below
		}
		unread = append(unread, state.Resource(kind.GroupKind)+" were not read: "+kind.unknown+" ("+missing.Error()+")")
	}
	if s.Seen == nil {
		return unread, nil
	}
	nodes := surge.NewSurvey("")
	for _, node := range state.Objects[*corev1.Node](read, state.Node) {
		nodes.AddNode(node)
	}
	unread = slices.Concat(unread, lacksMachines(read, nodes), s.Seen.unselected(read))
	return unread, slices.DeleteFunc(s.Seen.Missing(read), func(note string) bool { return slices.Contains(unread, note) })
}
