package depends

import (
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text lists the dependent Pods, with reasons for those that might not be scheduled again.
func (d *Report) Text(width int) string {
	of := fmt.Sprintf("the %d scheduled Pod(s) of %s %s", d.Pods, d.Object.Kind, d.Object.Name)
	if len(d.Dependents) == 0 {
		return output.Wrap("No Pod depends on "+of+".", width, 2) + output.Notes(d.Notes, width)
	}
	rows := make([]output.Row, 0, len(d.Dependents))
	for i := range d.Dependents {
		p := &d.Dependents[i]
		row := output.Row{Cells: []string{p.Namespace + "/" + p.Pod, p.Node, strings.Join(p.Requires, ", "), string(p.Without)}}
		if p.Without != placement.Fits {
			row.Note = strings.Join(append(p.Why, p.Unknown...), "\n  ")
		}
		rows = append(rows, row)
	}
	return output.Wrap("If "+of+" were gone:", width, 2) +
		output.Table(width, []string{"POD", "NODE", "REQUIRES", "COMING BACK"}, rows) + output.Notes(d.Notes, width)
}
