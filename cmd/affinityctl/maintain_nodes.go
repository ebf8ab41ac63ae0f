package main

import (
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// chosen are the nodes of a plan.
type chosen struct {
	names []string
	done  []string // of a plan that is gone on with, those that are back
}

// choose finds the nodes that the user means, in the order given or by name.
func (o *maintainOptions) choose(src *source, read *state.State) (*chosen, error) {
	nodes := state.Objects[*corev1.Node](read, state.Node)
	var found []*corev1.Node
	var err error
	switch {
	case o.class != "":
		found, err = o.ofClass(src, read, nodes)
	case o.selector != "":
		found, err = o.selected(nodes)
	default:
		found, err = theseNodes(nodes, o.nodes)
	}
	if err != nil {
		return nil, err
	}
	c := &chosen{}
	for _, node := range found {
		if o.resume && !node.Spec.Unschedulable {
			c.done = append(c.done, node.Name)
		} else {
			c.names = append(c.names, node.Name)
		}
	}
	if len(c.names) == 0 {
		return nil, errors.New("--resume: none of the nodes is cordoned, so either all are done or the plan was not begun; without --resume it is made anew")
	}
	return c, nil
}

// theseNodes are the nodes of these names, each once.
func theseNodes(nodes []*corev1.Node, args []string) ([]*corev1.Node, error) {
	var found []*corev1.Node
	for _, arg := range args {
		name := trimKind(arg, "node", "nodes", "no")
		at := slices.IndexFunc(nodes, func(n *corev1.Node) bool { return n.Name == name })
		if at < 0 {
			return nil, fmt.Errorf("node %q not found%s", name, output.Meant(name, namesOf(nodes)))
		}
		if !slices.Contains(found, nodes[at]) {
			found = append(found, nodes[at])
		}
	}
	return found, nil
}

func namesOf(nodes []*corev1.Node) []string {
	names := make([]string, len(nodes))
	for i := range nodes {
		names[i] = nodes[i].Name
	}
	return names
}

func (o *maintainOptions) ofClass(src *source, read *state.State, nodes []*corev1.Node) ([]*corev1.Node, error) {
	if missing := reasonOf(read, state.AffinityClass); missing != nil {
		if len(src.files) == 0 {
			missing = unread(missing)
		}
		return nil, missing
	}
	class, err := read.Policy().Class(o.class)
	if err != nil {
		return nil, fmt.Errorf("--class %q: %w%s", o.class, err, output.Meant(o.class, read.Policy().Names()))
	}
	found := slices.DeleteFunc(nodes, func(n *corev1.Node) bool { return !class.Has(n) })
	if len(found) == 0 {
		return nil, fmt.Errorf("--class: AffinityClass %q has no nodes", o.class)
	}
	return found, nil
}

func (o *maintainOptions) selected(nodes []*corev1.Node) ([]*corev1.Node, error) {
	selector, err := apilabels.Parse(o.selector)
	if err != nil {
		return nil, fmt.Errorf("--selector: %w", err)
	}
	found := slices.DeleteFunc(nodes, func(n *corev1.Node) bool { return !selector.Matches(apilabels.Set(n.Labels)) })
	if len(found) == 0 {
		return nil, fmt.Errorf("--selector: no node matches %q", o.selector)
	}
	return found, nil
}

// emptied notes the classes of which the plan takes every node.
func emptied(read *state.State, names []string) []string {
	var notes []string
	nodes := state.Objects[*corev1.Node](read, state.Node)
	for _, name := range read.Policy().Names() {
		class, err := read.Policy().Class(name)
		if err != nil {
			continue
		}
		of := slices.DeleteFunc(slices.Clone(nodes), func(n *corev1.Node) bool { return !class.Has(n) })
		if len(of) > 0 && !slices.ContainsFunc(of, func(n *corev1.Node) bool { return !slices.Contains(names, n.Name) }) {
			notes = append(notes, fmt.Sprintf("these are all nodes of AffinityClass %s, so its Pods have no others to go to", name))
		}
	}
	return notes
}
