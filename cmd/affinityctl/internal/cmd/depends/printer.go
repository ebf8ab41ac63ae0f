package depends

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text lists the dependent Pods, with reasons for those that might not be scheduled again.
func (r *Report) Text(width int) string { return r.Listing().Text(width) }

// Listing returns one row for each dependent Pod.
func (r *Report) Listing() output.Listing {
	subject := fmt.Sprintf("the %d scheduled Pod(s) of %s %s", r.Pods, r.Object.Kind, r.Object.Name)
	list := output.Listing{
		Header: []string{"POD", "NODE", "REQUIRES", "COMING BACK", "NODES RULED OUT"},
		Wide:   1,
		Title:  cmp.Or(r.failure(), "Every dependent Pod could be scheduled again") + " if " + subject + " were gone.",
		Empty:  "No Pod depends on " + subject + ".",
		Notes:  r.Notes,
	}
	if len(r.Notes) > 0 {
		list.Empty = list.Title
	}

	for i := range r.Dependents {
		p := &r.Dependents[i]
		row := output.Row{
			Names: output.Names("", "Pod", p.Pod),
			Cells: []string{p.Namespace + "/" + p.Pod, p.Node, strings.Join(p.Requires, ", "), string(p.Without), cmp.Or(strings.Join(p.Why, "; "), "-")},
		}
		if p.Without != placement.Fits {
			row.Lines = append(p.Why, p.Unknown...)
		}
		list.Rows = append(list.Rows, row)
	}
	return list
}
