package nodes

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// Options select the nodes to list.
type Options struct {
	Requests bool // also read all Pods, and report what they request of each node
	Filter   Filter
}

// Run lists nodes with their readiness, taints, addresses and AffinityClasses.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	all, _, err := o.load(ctx, src)
	if err != nil {
		return nil, err
	}
	return all.Filter(o.Filter)
}

// DescribeOptions select one node.
type DescribeOptions struct {
	Name     string // NAME or node/NAME
	Requests bool   // as in Options
}

// Describe reports on one node.
func Describe(ctx context.Context, src *source.Source, o DescribeOptions) (*Detail, error) {
	all, read, err := (&Options{Requests: o.Requests}).load(ctx, src)
	if err != nil {
		return nil, err
	}

	name := source.TrimKind(o.Name, "node", "nodes", "no")
	at := slices.IndexFunc(all.Nodes, func(n Node) bool { return n.Name == name })
	if at < 0 {
		return nil, source.NotFound("Node "+name, "node %q not found", name)
	}

	// The State returns the nodes in the order of all.Nodes, so the index applies to both.
	node := state.Objects[*corev1.Node](read, state.Node)[at].DeepCopy()
	node.APIVersion, node.Kind = "v1", "Node" // items of a typed list do not have these
	return &Detail{Node: node, item: new(all.Nodes[at]), notes: all.Notes}, nil
}

// missingKindNotes completes the note "the snapshot has no ..." for each kind that a snapshot may lack.
var missingKindNotes = map[schema.GroupKind]string{
	state.Node:          "Nodes: nodes cannot be listed",
	state.AffinityClass: "AffinityClasses: the classes of each node are unknown",
	state.Pod:           "Pods: requested resources are unknown",
}

// load describes all nodes, in the same order as the returned State has them.
func (o *Options) load(ctx context.Context, src *source.Source) (*Report, *state.State, error) {
	options := state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{state.Node}}
	kinds := []schema.GroupKind{state.Node, state.AffinityClass}
	requests := nodeRequests{}
	if o.Requests {
		// PoliciesOnly reads no Pods. With TagsOnly the State keeps few of them, and the observer sums their requests.
		options.Extent = state.TagsOnly
		options.Observe.Object = requests.observe
		kinds = append(kinds, state.Pod)
	}
	read, err := src.Load(ctx, options, kinds...)
	if err != nil {
		return nil, nil, err
	}

	found := &Report{Nodes: describeNodes(read)}
	for _, kind := range kinds {
		if source.UnreadError(read, kind) != nil {
			found.Notes = append(found.Notes, "the snapshot has no "+missingKindNotes[kind])
		}
	}
	if o.Requests && source.UnreadError(read, state.Pod) == nil {
		requests.setUsage(read, found.Nodes)
	}
	return found, read, nil
}

// describeNodes describes every node, sorted by name. s must hold complete Nodes. An invalid class
// matches no node.
func describeNodes(s *state.State) []Node {
	nodes := state.Objects[*corev1.Node](s, state.Node)
	classes := s.Policy().Names()
	found := make([]Node, 0, len(nodes))
	for _, node := range nodes {
		n := describeNode(node)
		for _, name := range classes {
			if class, err := s.Policy().Class(name); err == nil && class.Has(node) {
				n.Classes = append(n.Classes, name)
			}
		}
		found = append(found, n)
	}
	return found
}

func describeNode(node *corev1.Node) Node {
	n := Node{
		Name:        node.Name,
		Ready:       string(corev1.ConditionUnknown),
		Schedulable: !node.Spec.Unschedulable,
		Taints:      output.MapSlice(node.Spec.Taints, func(t corev1.Taint) string { return t.ToString() }),
		Addresses:   output.MapSlice(node.Status.Addresses, func(a corev1.NodeAddress) string { return a.Address }),
		Classes:     []string{},
		Labels:      node.Labels,
	}
	if n.Labels == nil {
		n.Labels = map[string]string{}
	}

	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady {
			n.Ready = string(c.Status)
		}
	}
	return n
}
