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

// describeByHand returns the section about those workloads. Each needs an edit, so it names them all.
func (c *Detail) describeByHand() output.Entry {
	table := output.Entry{
		Severity: output.Harmless,
		Heading:  "Workloads that select its nodes by hand:",
		Header:   []string{"NAMESPACE", "WORKLOAD", "CLASS"},
	}
	for _, h := range c.ByHand {
		class := "not named"
		if h.NamesClass {
			class = "named, and repeated"
		}
		table.Rows = append(table.Rows, output.Row{Cells: []string{h.Object.Namespace, h.Object.Kind + "/" + h.Object.Name, class}})
	}
	return table
}
