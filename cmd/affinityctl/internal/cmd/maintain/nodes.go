package maintain

import (
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// nodeSelection holds the nodes that the user selected.
type nodeSelection struct {
	names []string // nodes that need maintenance
	done  []string // nodes that --resume treats as done
}

// selectNodes returns the selected nodes. Named nodes keep their order, and others are sorted by
// name.
func (o *Options) selectNodes(src *source.Source, read *state.State) (*nodeSelection, error) {
	nodes := state.Objects[*corev1.Node](read, state.Node)
	var found []*corev1.Node
	var err error
	switch {
	case o.Class != "":
		found, err = o.nodesInClass(src, read, nodes)
	case o.Selector != "":
		found, err = o.nodesMatching(nodes)
	default:
		found, err = nodesNamed(nodes, o.Nodes)
	}
	if err != nil {
		return nil, err
	}

	// A plan uncordons each node when its maintenance ends, so --resume takes an uncordoned node as done.
	selection := &nodeSelection{}
	for _, node := range found {
		if o.Resume && !node.Spec.Unschedulable {
			selection.done = append(selection.done, node.Name)
		} else {
			selection.names = append(selection.names, node.Name)
		}
	}
	// found is never empty, so only --resume can leave no node.
	if len(selection.names) == 0 {
		return nil, errors.New("--resume: none of the nodes is cordoned, so the plan is either finished or not started; omit --resume to start it")
	}
	return selection, nil
}

// nodesNamed returns the named nodes, without duplicates.
func nodesNamed(nodes []*corev1.Node, args []string) ([]*corev1.Node, error) {
	var found []*corev1.Node
	for _, arg := range args {
		name := source.TrimKind(arg, "node", "nodes", "no")
		at := slices.IndexFunc(nodes, func(n *corev1.Node) bool { return n.Name == name })
		if at < 0 {
			return nil, source.NotFound("Node "+name, "node %q not found%s", name, output.DidYouMean(name, output.MapSlice(nodes, (*corev1.Node).GetName)))
		}
		if !slices.Contains(found, nodes[at]) {
			found = append(found, nodes[at])
		}
	}
	return found, nil
}

func (o *Options) nodesInClass(src *source.Source, read *state.State, nodes []*corev1.Node) ([]*corev1.Node, error) {
	if err := source.UnreadError(read, state.AffinityClass); err != nil {
		fromCluster := len(src.Files) == 0
		if fromCluster {
			return nil, exit.Unavailable(err)
		}
		return nil, err // a snapshot without classes is invalid input
	}

	class, err := read.Policy().Class(o.Class)
	if errors.Is(err, policy.ErrClassNotFound) {
		return nil, source.NotFound("AffinityClass "+o.Class, "--class %q: %v%s", o.Class, err, output.DidYouMeanClass(o.Class, read.Policy().Names()))
	}
	if err != nil {
		return nil, fmt.Errorf("--class %q: %w", o.Class, err)
	}
	found := slices.DeleteFunc(nodes, func(n *corev1.Node) bool { return !class.Has(n) })
	if len(found) == 0 {
		return nil, fmt.Errorf("--class: AffinityClass %q has no nodes", o.Class)
	}
	return found, nil
}

func (o *Options) nodesMatching(nodes []*corev1.Node) ([]*corev1.Node, error) {
	selector, err := apilabels.Parse(o.Selector)
	if err != nil {
		return nil, fmt.Errorf("--selector: %w", err)
	}
	found := slices.DeleteFunc(nodes, func(n *corev1.Node) bool { return !selector.Matches(apilabels.Set(n.Labels)) })
	if len(found) == 0 {
		return nil, fmt.Errorf("--selector: no node matches %q", o.Selector)
	}
	return found, nil
}

// emptiedClassNotes returns a note for each class whose nodes are all in the plan, if a Pod on one of them finds no
// other node. Otherwise the plan has a node for each Pod, for example one whose maintenance is over.
func emptiedClassNotes(read *state.State, names []string, plan *maintenance.Plan) []string {
	hasUnplacedPod := map[string]bool{} // by node
	for i := range plan.Steps {
		for _, place := range plan.Steps[i].Places {
			if !place.Machine && !isPlaced(&place) {
				hasUnplacedPod[place.From] = true
			}
		}
	}

	var notes []string
	nodes := state.Objects[*corev1.Node](read, state.Node)
	for _, name := range read.Policy().Names() {
		class, err := read.Policy().Class(name)
		if err != nil {
			continue // the nodes of an invalid class are not known
		}

		members := slices.DeleteFunc(slices.Clone(nodes), func(n *corev1.Node) bool { return !class.Has(n) })
		hasNodeOutsidePlan := slices.ContainsFunc(members, func(n *corev1.Node) bool { return !slices.Contains(names, n.Name) })
		isBlocked := slices.ContainsFunc(members, func(n *corev1.Node) bool { return hasUnplacedPod[n.Name] })
		if isBlocked && !hasNodeOutsidePlan {
			notes = append(notes, fmt.Sprintf("the plan includes every node of AffinityClass %s, so that class has no spare node for the Pods that cannot move", name))
		}
	}
	return notes
}
