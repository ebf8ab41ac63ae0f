package preview

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// World is what an audit reads.
type World struct {
	*state.State
	Survey *surge.Survey
	Seen   *Seen

	candidate string
}

// NewWorld is empty, for the drain of a node.
func NewWorld(candidate string, seen *Seen) *World {
	return &World{Survey: surge.NewSurvey(candidate), Seen: seen, candidate: candidate}
}

// Object records what a State does not keep of an object that it is told of.
func (w *World) Object(kind schema.GroupKind, object client.Object) {
	w.Seen.Object(kind, object)
	switch o := object.(type) {
	case *corev1.Node:
		w.Survey.AddNode(o)
	case *corev1.Pod:
		w.Survey.AddPod(o)
		if o.Spec.NodeName == w.candidate {
			w.Seen.Asked(o)
		}
	case *policyv1.PodDisruptionBudget:
		w.Survey.AddBudget(o)
	case *unstructured.Unstructured:
		if kind != state.Machine {
			return
		}
		if machine, err := RequestOf(o); err == nil { // state.Tame leaves none that cannot be read
			w.Survey.AddMachine(machine)
		}
	}
}

// RequestOf makes a request of a Pod or a Machine that exists.
func RequestOf(object client.Object) (*placement.Request, error) {
	if pod, ok := object.(*corev1.Pod); ok {
		return placement.FromPod(pod)
	}
	text, err := json.Marshal(object)
	if err != nil {
		return nil, err
	}
	requests, _, err := placement.FromObject(text, placement.Copies{})
	if err != nil {
		return nil, err
	}
	return requests[0], nil
}

// ErrNoPods says that a dump has none, of any node: of whom would have to land
// elsewhere it tells nothing.
var ErrNoPods = errors.New("the snapshot has no Pods, so it cannot tell which of them a drain moves")

// Lacking says, a sentence each, what a dump lacks that bears on the answer; nil of
// a cluster.
func (w *World) Lacking() ([]string, error) {
	if w.Seen == nil {
		return nil, nil
	}
	if w.Held(state.Pod) == 0 {
		return nil, ErrNoPods
	}
	return append(w.Seen.Missing(w.State), w.untold()...), nil
}

// Told says that nothing is lacking which may stop a drain.
func (w *World) Told() bool {
	return w.Seen == nil || len(w.untold())+len(w.Seen.unselected(w.State)) == 0
}

func (w *World) untold() (notes []string) {
	if w.Held(state.DisruptionBudget) == 0 {
		notes = append(notes, "the snapshot has no PodDisruptionBudgets: whether one holds up the drain is not known")
	}
	return append(notes, lacksMachines(w.State, w.Survey)...)
}

func lacksMachines(dump *state.State, nodes *surge.Survey) []string {
	if dump.Held(state.Machine) > 0 || !nodes.Hosts(state.Machine.Group) {
		return nil
	}
	return []string{"the snapshot has no Machines, and there are nodes for them: whether one has to leave is not known"}
}

// Contracts are the nodes of each class, by the name by which Pods bear it.
func Contracts(read *state.State) func(*corev1.Pod) *corev1.NodeSelector {
	contracts := map[string]*corev1.NodeSelector{}
	for _, class := range state.Objects[*v1alpha1.AffinityClass](read, state.AffinityClass) {
		if compiled, err := affinityclass.Compile(class); err == nil {
			contracts[class.Name] = compiled.Scheduling().NodeAffinity.Required
		}
	}
	return func(pod *corev1.Pod) *corev1.NodeSelector { return contracts[pod.Labels[policy.ClassLabel]] }
}

// PoolLimit is the limit of the NodePool that made a node, with what its status says is in
// use; nil where there is none. What is noted says whose it is, or what is not known.
func PoolLimit(read *state.State, node *corev1.Node) (*surge.Budget, []string, error) {
	name := node.Labels[surge.PoolLabel]
	if name == "" {
		return nil, nil, nil
	}
	if missing := read.Unread("", state.NodePool); missing != nil {
		return nil, []string{fmt.Sprintf("NodePool %s was not read: whether its limit has headroom for the placeholder is not known (%s)", name, missing)}, nil
	}
	pool, ok := state.Object[*unstructured.Unstructured](read, state.NodePool, types.NamespacedName{Name: name})
	if !ok {
		return nil, []string{fmt.Sprintf("there is no NodePool %s, which made the node: no new node would be like it", name)}, nil
	}
	limit, err := amountsOf(pool, "spec", "limits")
	if err != nil || len(limit) == 0 {
		return nil, nil, err
	}
	inUse, err := amountsOf(pool, "status", "resources")
	return &surge.Budget{Limit: limit, InUse: inUse}, []string{"headroom is that of NodePool " + name + ", by its limits and its status"}, err
}

// amountsOf reads a list of resources.
func amountsOf(object *unstructured.Unstructured, path ...string) (placement.Amounts, error) {
	found, _, err := unstructured.NestedMap(object.Object, path...)
	if err != nil {
		return nil, fmt.Errorf("NodePool %s: %w", object.GetName(), err)
	}
	list := corev1.ResourceList{}
	for name, value := range found {
		quantity, err := resource.ParseQuantity(fmt.Sprint(value))
		if err != nil {
			return nil, fmt.Errorf("NodePool %s: %s.%s %v: %w", object.GetName(), path[len(path)-1], name, value, err)
		}
		list[corev1.ResourceName(name)] = quantity
	}
	return placement.Counted(list), nil
}

// WholeNode says whether the classes of a node ask for a whole node's worth: every class
// that contains it must. The classes that do are given, sorted, and a note where others do not.
func WholeNode(read *state.State, node *corev1.Node) (whole bool, asking, notes []string) {
	var others []string
	for _, class := range state.Objects[*v1alpha1.AffinityClass](read, state.AffinityClass) {
		if compiled, err := affinityclass.Compile(class); err != nil || !compiled.Has(node) {
			continue
		}
		if class.Spec.Surge.WholeNodeReservation {
			asking = append(asking, class.Name)
		} else {
			others = append(others, class.Name)
		}
	}
	if len(asking) > 0 && len(others) > 0 {
		notes = []string{fmt.Sprintf("AffinityClass %s asks for a whole node's worth, and %s does not: --whole-node decides for this drain",
			strings.Join(asking, ", "), strings.Join(others, ", "))}
	}
	return len(asking) > 0 && len(others) == 0, asking, notes
}
