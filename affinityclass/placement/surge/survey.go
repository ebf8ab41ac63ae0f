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
// filled object by object, and keeps the nodes and the candidate's Pods; of most others the
// snapshot knows enough. An object that is given again takes the place of the first, as there.
type Survey struct {
	name    string
	nodes   map[string]*v1.Node
	pods    map[types.NamespacedName]resident
	budgets map[types.NamespacedName]*policyv1.PodDisruptionBudget
	// machines are those on the candidate.
	machines map[types.NamespacedName]*placement.Request
}

// resident is what the snapshot does not say of a Pod on a node.
type resident struct {
	node      string
	own, bare bool    // the node runs it by itself; it has no owner
	whole     *v1.Pod // of the candidate's alone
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
	r := resident{node: pod.Spec.NodeName, own: own(pod), bare: len(pod.OwnerReferences) == 0}
	if r.node == s.name {
		r.whole = pod
	}
	if r.node == "" || finished(pod) || r == (resident{node: r.node}) {
		delete(s.pods, keyOf(pod))
		return
	}
	s.pods[keyOf(pod)] = r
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
	if r := s.pods[key]; r.bare {
		return r.node
	}
	return ""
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
