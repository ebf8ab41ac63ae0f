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

// This file collects the nodes, Pods and PodDisruptionBudgets that are needed to evaluate the drain
// of one node.

// ErrNoNode is returned if the node to drain is not in the Survey.
var ErrNoNode = errors.New("no such node")

// Survey holds the data that the audit of a drain needs in addition to the snapshot:
//   - all nodes and PodDisruptionBudgets
//   - the Pods and Machines on the candidate, which is the node to be drained
//   - which Pods on other nodes are DaemonSet Pods, static Pods or ownerless
//
// Adding an object again replaces the earlier version.
type Survey struct {
	name    string // of the candidate
	nodes   map[string]*v1.Node
	pods    map[types.NamespacedName]podRecord
	budgets map[types.NamespacedName]*policyv1.PodDisruptionBudget
	// machines holds the Machines on the candidate.
	machines map[types.NamespacedName]*placement.Request
}

// podRecord holds the facts about a scheduled Pod that the snapshot lacks.
type podRecord struct {
	node      string
	nodeLocal bool    // it is a DaemonSet or static Pod
	ownerless bool    // it has no owner references
	pod       *v1.Pod // set only for Pods on the candidate
}

// NewSurvey returns an empty survey for draining the named node.
func NewSurvey(candidate string) *Survey {
	return &Survey{
		name: candidate, nodes: map[string]*v1.Node{}, pods: map[types.NamespacedName]podRecord{},
		budgets: map[types.NamespacedName]*policyv1.PodDisruptionBudget{}, machines: map[types.NamespacedName]*placement.Request{},
	}
}

// AddNode records a node.
func (s *Survey) AddNode(node *v1.Node) { s.nodes[node.Name] = node }

// AddPod records a Pod. Unscheduled and finished Pods are ignored.
func (s *Survey) AddPod(pod *v1.Pod) {
	r := podRecord{node: pod.Spec.NodeName, nodeLocal: isNodeLocal(pod), ownerless: len(pod.OwnerReferences) == 0}
	onCandidate := r.node == s.name
	if onCandidate {
		r.pod = pod
	}

	// The snapshot already has all that matters about an ordinary Pod on another node.
	isOrdinary := !onCandidate && !r.nodeLocal && !r.ownerless
	isUnscheduled := r.node == ""
	if isUnscheduled || isFinished(pod) || isOrdinary {
		delete(s.pods, keyOf(pod)) // an earlier version may have been recorded
		return
	}
	s.pods[keyOf(pod)] = r
}

// AddMachine records a Machine (a Kairon virtual machine) of the candidate, in the form in which it would
// be recreated. A stopped Machine needs no capacity and is ignored.
func (s *Survey) AddMachine(machine *placement.Request) {
	key := types.NamespacedName{Namespace: machine.Object.Namespace, Name: machine.Object.Name}
	delete(s.machines, key)
	if machine.NodeName == s.name && !machine.Stopped {
		s.machines[key] = machine.Recreated() // a copy without a node or UID
	}
}

// Hosts reports whether the cluster appears to host the workloads of an API group. The evidence is a node
// with a label whose prefix is the group.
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

// Candidate returns the node to drain and its Pods, or ErrNoNode if the node was not added.
// Each call returns a new Candidate, whose Pods are in no particular order.
func (s *Survey) Candidate() (*Candidate, error) {
	node := s.nodes[s.name]
	if node == nil {
		return nil, ErrNoNode
	}
	c := &Candidate{Node: node}
	for _, r := range s.pods {
		if r.pod != nil {
			c.Pods = append(c.Pods, r.pod)
		}
	}
	return c, nil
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
