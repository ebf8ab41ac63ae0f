package surge

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// ErrNoNode says that the node to be drained was not among those surveyed.
var ErrNoNode = errors.New("no such node")

// Survey is what an audit reads beside the snapshot: the candidate and its Pods,
// and of the other hosts what explains that they take a whole node's worth. It is
// filled object by object, and keeps the nodes and the candidate's Pods. An object
// that is given again takes the place of the first, as in the snapshot.
type Survey struct {
	name    string
	nodes   map[string]*v1.Node
	pods    map[types.NamespacedName]resident
	budgets map[types.NamespacedName]*policyv1.PodDisruptionBudget
	// machines are those on the candidate.
	machines map[types.NamespacedName]*placement.Request
}

// resident is a Pod on a node, as far as it explains what the node takes.
type resident struct {
	node       string
	own, owned bool     // the node runs it by itself; it has an owner
	takes      [2]int64 // of what raised names, in that order
	whole      *v1.Pod  // of the candidate's alone
}

// NewSurvey begins a survey for the drain of a node.
func NewSurvey(candidate string) *Survey {
	return &Survey{
		name: candidate, nodes: map[string]*v1.Node{}, pods: map[types.NamespacedName]resident{},
		budgets: map[types.NamespacedName]*policyv1.PodDisruptionBudget{}, machines: map[types.NamespacedName]*placement.Request{},
	}
}

// AddNode records a node.
func (s *Survey) AddNode(node *v1.Node) { s.nodes[node.Name] = node }

// AddPod records a Pod; one that has no node or is finished does not count.
func (s *Survey) AddPod(pod *v1.Pod) {
	key := keyOf(pod)
	if pod.Spec.NodeName == "" || finished(pod) {
		delete(s.pods, key)
		return
	}
	r := resident{node: pod.Spec.NodeName, own: own(pod), owned: len(pod.OwnerReferences) > 0}
	for taken, amount := range placement.Takes(pod) {
		for i, name := range raised() {
			if name == taken {
				r.takes[i] = amount
			}
		}
	}
	if r.node == s.name {
		r.whole = pod
	}
	s.pods[key] = r
}

// AddMachine records a Machine.
func (s *Survey) AddMachine(machine *placement.Request) {
	key := types.NamespacedName{Namespace: machine.Object.Namespace, Name: machine.Object.Name}
	delete(s.machines, key)
	if machine.NodeName == s.name {
		s.machines[key] = machine.Anew()
	}
}

// Hosts says whether some node bears a label of a group, as those do that run its objects.
func (s *Survey) Hosts(group string) bool {
	for _, node := range s.nodes {
		for key := range node.Labels {
			if strings.HasPrefix(key, group+"/") {
				return true
			}
		}
	}
	return false
}

// AddBudget records a PodDisruptionBudget.
func (s *Survey) AddBudget(budget *policyv1.PodDisruptionBudget) {
	s.budgets[types.NamespacedName{Namespace: budget.Namespace, Name: budget.Name}] = budget
}

// Candidate is the node that is to be drained, with its Pods; ErrNoNode when it was
// not recorded.
func (s *Survey) Candidate() (*Candidate, error) {
	node := s.nodes[s.name]
	if node == nil {
		return nil, ErrNoNode
	}
	c := &Candidate{Node: node}
	for _, r := range s.pods {
		if r.whole != nil {
			c.Pods = append(c.Pods, r.whole)
		}
	}
	return c, nil
}

// standing is the node of a Pod that nobody owns; empty when there is none of that
// name.
func (s *Survey) standing(key types.NamespacedName) string {
	if r := s.pods[key]; !r.owned {
		return r.node
	}
	return ""
}

// occupancy is what there is on a node.
type occupancy struct {
	own        placement.Amounts      // what the node runs by itself requests of what raised names
	workload   int                    // Pods that the node does not run by itself
	weightless []types.NamespacedName // of those, the ones that request neither cpu nor memory
}

// occupancies are those of the nodes that have Pods. The Pod left out is no workload.
func (s *Survey) occupancies(without types.NamespacedName) map[string]*occupancy {
	found := map[string]*occupancy{}
	for key, r := range s.pods {
		on := found[r.node]
		if on == nil {
			on = &occupancy{own: placement.Amounts{}}
			found[r.node] = on
		}
		switch {
		case r.own:
			for i, name := range raised() {
				on.own[name] += r.takes[i]
			}
		case key != without:
			on.workload++
			if r.takes == [2]int64{} {
				on.weightless = append(on.weightless, key)
			}
		}
	}
	return found
}

func keyOf(pod *v1.Pod) types.NamespacedName {
	return types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}
}

func compareKeys(a, b types.NamespacedName) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

func sortKeys(keys []types.NamespacedName) []types.NamespacedName {
	return slices.SortedFunc(slices.Values(keys), compareKeys)
}
