package nodes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the nodes as a table.
func (r *Report) Text(width int) string { return r.Listing().Text(width) }

// Listing returns one row for each node.
func (r *Report) Listing() output.Listing {
	// Wide hides the last column, LABELS, unless the output is -o wide.
	list := output.Listing{Header: []string{"NAME", "READY", "SCHEDULABLE", "TAINTS", "ADDRESSES", "CLASSES"}, Wide: 1, Empty: "No nodes found.", Notes: r.Notes}
	if len(r.Nodes) > 0 && r.Nodes[0].Usage != nil {
		list.Header = append(list.Header, "PODS", "CPU", "MEMORY")
	}
	list.Header = append(list.Header, "LABELS")

	for _, n := range r.Nodes {
		cells := []string{n.Name, n.Ready, strconv.FormatBool(n.Schedulable), output.JoinOrDash(n.Taints), output.JoinOrDash(n.Addresses), output.JoinOrDash(n.Classes)}
		if n.Usage != nil {
			for _, name := range []string{"pods", "cpu", "memory"} {
				cells = append(cells, n.Usage.Requested[name]+"/"+n.Usage.Allocatable[name])
			}
		}
		list.Rows = append(list.Rows, output.Row{Cells: append(cells, cmp.Or(apilabels.Set(n.Labels).String(), "-")), Names: output.Names("", "Node", n.Name)})
	}
	return list
}

// Listing returns the node as a table with one row.
func (n *Detail) Listing() output.Listing {
	return (&Report{Nodes: []Node{*n.item}, Notes: n.notes}).Listing()
}

// Text formats the node's scheduling properties, one per line.
func (n *Detail) Text(width int) string {
	fields := []struct{ name, text string }{
		{"Name", n.Name},
		{"Ready", n.item.Ready},
		{"Schedulable", strconv.FormatBool(n.item.Schedulable)},
		{"Taints", output.JoinOrDash(n.item.Taints)},
		{"Addresses", output.JoinOrDash(n.item.Addresses)},
		{"Classes", output.JoinOrDash(n.item.Classes)},
		{"Allocatable", formatResources(n.Status.Allocatable)},
		{"Labels", apilabels.Set(n.Labels).String()},
	}

	const column = 13 // where the values start: the longest name, its colon and a space
	var b strings.Builder
	for _, field := range fields {
		b.WriteString(output.Wrap(fmt.Sprintf("%-*s%s", column, field.name+":", cmp.Or(field.text, "-")), width, column))
	}
	return b.String() + output.Notes(n.notes, width)
}

// formatResources formats resources as a sorted, comma-separated list.
func formatResources(all corev1.ResourceList) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		quantity := all[name]
		parts = append(parts, string(name)+"="+quantity.String())
	}
	return strings.Join(parts, ",")
}

// States returns the columns READY and SCHEDULABLE as labels. A schedulable node needs none for the latter.
func (n Node) States() []output.Label {
	ready := output.Label{Severity: output.Blocking, Text: "unknown"}
	switch corev1.ConditionStatus(n.Ready) {
	case corev1.ConditionTrue:
		ready = output.Label{Severity: output.Harmless, Text: "ready"}
	case corev1.ConditionFalse:
		ready.Text = "not ready"
	}

	if n.Schedulable {
		return []output.Label{ready}
	}
	return []output.Label{ready, {Severity: output.Uncertain, Text: "cordoned"}}
}
