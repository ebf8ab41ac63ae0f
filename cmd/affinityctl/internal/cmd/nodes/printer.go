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
func (l *Report) Text(width int) string {
	if len(l.Nodes) == 0 {
		return "No nodes found.\n" + output.Notes(l.Notes, width)
	}
	header := []string{"NAME", "READY", "SCHEDULABLE", "TAINTS", "ADDRESSES", "CLASSES"}
	rows := make([]output.Row, 0, len(l.Nodes))
	for _, n := range l.Nodes {
		cells := []string{n.Name, n.Ready, strconv.FormatBool(n.Schedulable), joinOrDash(n.Taints), joinOrDash(n.Addresses), joinOrDash(n.Classes)}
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

func joinOrDash(all []string) string { return cmp.Or(strings.Join(all, ","), "-") }

// Text formats the node's scheduling properties, one per line.
func (n *Detail) Text(width int) string {
	var b strings.Builder
	for _, line := range [][2]string{
		{"Name", n.Name}, {"Ready", n.item.Ready}, {"Schedulable", strconv.FormatBool(n.item.Schedulable)},
		{"Taints", joinOrDash(n.item.Taints)}, {"Addresses", joinOrDash(n.item.Addresses)}, {"Classes", joinOrDash(n.item.Classes)},
		{"Allocatable", formatResources(n.Status.Allocatable)}, {"Labels", apilabels.Set(n.Labels).String()},
	} {
		const column = 13
		b.WriteString(output.Wrap(fmt.Sprintf("%-*s%s", column, line[0]+":", cmp.Or(line[1], "-")), width, column))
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

func usageHeader() []string { return []string{"PODS", "CPU", "MEMORY"} }

// cells returns the table cells for the columns of usageHeader.
func (u *Usage) cells() []string {
	var cells []string
	for _, name := range []corev1.ResourceName{corev1.ResourcePods, corev1.ResourceCPU, corev1.ResourceMemory} {
		cells = append(cells, fmt.Sprintf("%s/%s", u.Requested[string(name)], u.Allocatable[string(name)]))
	}
	return cells
}
