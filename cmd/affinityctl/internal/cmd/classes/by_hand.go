package classes

import (
	"strconv"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// byHandCount returns the number of workloads that select the nodes of the class by hand.
func (c *Detail) byHandCount() string {
	if c.ByHand == nil {
		return unknown
	}
	return strconv.Itoa(len(c.ByHand))
}

// byHandText formats those workloads as a section of a class's details. Each needs an edit, so it names them all.
func (c *Detail) byHandText(width int) string {
	if len(c.ByHand) == 0 {
		return ""
	}

	table := output.Listing{Header: []string{"NAMESPACE", "WORKLOAD", "CLASS"}}
	for _, h := range c.ByHand {
		class := "not named"
		if h.NamesClass {
			class = "named, and repeated"
		}
		table.Rows = append(table.Rows, output.Row{Cells: []string{h.Object.Namespace, h.Object.Kind + "/" + h.Object.Name, class}})
	}
	return "\nWorkloads that select its nodes by hand:\n" + table.Text(width) +
		output.Wrap("For the edit that makes one follow the class, run affinityctl why WORKLOAD -n NAMESPACE.", width, 0)
}
