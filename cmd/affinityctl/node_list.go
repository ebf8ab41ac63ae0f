package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// nodeList is the answer about all nodes.
type nodeList struct {
	Nodes []nodeItem `json:"nodes"`
	Notes []string   `json:"notes,omitempty"` // what the snapshot lacks
}

// nodeItem is one line of the answer; with its JSON.
type nodeItem struct {
	Name        string            `json:"name"`
	Ready       string            `json:"ready"` // True, False or Unknown
	Schedulable bool              `json:"schedulable"`
	Taints      []string          `json:"taints"`    // key[=value]:Effect, as the node lists them
	Addresses   []string          `json:"addresses"` // as the node lists them
	Classes     []string          `json:"classes"`   // sorted
	Labels      map[string]string `json:"labels"`
	Usage       *nodeUsage        `json:"usage,omitempty"` // with --requests, where Pods were read
}

// Text is the list for people.
func (l *nodeList) Text(width int) string {
	if len(l.Nodes) == 0 {
		return "No nodes found.\n" + output.Notes(l.Notes, width)
	}
	header := []string{"NAME", "READY", "SCHEDULABLE", "TAINTS", "ADDRESSES", "CLASSES"}
	rows := make([]output.Row, 0, len(l.Nodes))
	for _, n := range l.Nodes {
		cells := []string{n.Name, n.Ready, strconv.FormatBool(n.Schedulable), joined(n.Taints), joined(n.Addresses), joined(n.Classes)}
		if n.Usage != nil {
			cells = append(cells, n.Usage.cells()...)
		}
		rows = append(rows, output.Row{Cells: cells})
	}
	if l.Nodes[0].Usage != nil {
		header = append(header, usageHeader()...)
	}
	return output.Table(width, header, rows) + output.Notes(l.Notes, width)
}

func joined(all []string) string { return cmp.Or(strings.Join(all, ","), "-") }

// oneNode is the answer about one: for programs the node itself.
type oneNode struct {
	*corev1.Node
	item  *nodeItem
	notes []string
}

// Text is what bears on who may run on the node, for people.
func (n *oneNode) Text(width int) string {
	var b strings.Builder
	for _, line := range [][2]string{
		{"Name", n.Name}, {"Ready", n.item.Ready}, {"Schedulable", strconv.FormatBool(n.item.Schedulable)},
		{"Taints", joined(n.item.Taints)}, {"Addresses", joined(n.item.Addresses)}, {"Classes", joined(n.item.Classes)},
		{"Allocatable", quantities(n.Status.Allocatable)}, {"Labels", apilabels.Set(n.Labels).String()},
	} {
		const column = 13
		b.WriteString(output.Wrap(fmt.Sprintf("%-*s%s", column, line[0]+":", cmp.Or(line[1], "-")), width, column))
	}
	return b.String() + output.Notes(n.notes, width)
}

// quantities writes resources on a line, sorted.
func quantities(all corev1.ResourceList) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		quantity := all[name]
		parts = append(parts, string(name)+"="+quantity.String())
	}
	return strings.Join(parts, ",")
}

// nodeItems answers for every node of a State that keeps nodes whole, sorted by name. A class
// that cannot be compiled has no nodes.
func nodeItems(s *state.State) []nodeItem {
	nodes, classes := state.Objects[*corev1.Node](s, state.Node), s.Policy().Names()
	found := make([]nodeItem, 0, len(nodes))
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

func describeNode(node *corev1.Node) nodeItem {
	n := nodeItem{Name: node.Name, Ready: string(corev1.ConditionUnknown), Schedulable: !node.Spec.Unschedulable,
		Taints: []string{}, Addresses: []string{}, Classes: []string{}, Labels: node.Labels}
	if n.Labels == nil {
		n.Labels = map[string]string{}
	}
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady {
			n.Ready = string(c.Status)
		}
	}
	for i := range node.Spec.Taints {
		n.Taints = append(n.Taints, node.Spec.Taints[i].ToString())
	}
	for _, a := range node.Status.Addresses {
		n.Addresses = append(n.Addresses, a.Address)
	}
	return n
}
