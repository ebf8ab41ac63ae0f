package placements

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats one row per Pod, followed by the percentage of each outcome.
func (p *Report) Text(width int) string { return p.Listing().Text(width) }

// Listing returns one row for each record.
func (p *Report) Listing() output.Listing {
	list := output.Listing{
		Header: []string{"POD", "NODE", "AFFINITY", "CANDIDATES", "ODDS", "AGE", "RELEASE", "CLASS", "BOUND"},
		Wide:   3, // only -o wide shows the last three columns
		Empty:  "No matching records found.",
	}

	for i := range p.Records {
		r := &p.Records[i]
		candidates := fmt.Sprintf("%d of %d", r.Candidates, r.Nodes)
		odds := fmt.Sprintf("%.0f%%", 100*r.Odds)
		// A user who may not read the server's ConfigMaps gets reduced records, which have no node counts.
		if r.Nodes == 0 {
			candidates = "-"
			odds = "-"
		}

		row := output.Row{Note: r.Why, Names: output.Names("", "Pod", r.Pod), Cells: []string{
			r.Namespace + "/" + r.Pod, r.Node, string(r.Outcome), candidates, odds, output.Age(r.At), cmp.Or(r.Release, "-"), cmp.Or(r.Class, "-"), r.At}}
		if r.Outside {
			row.Note = strings.TrimPrefix(row.Note+"; outside class "+r.Class, "; ")
		}
		list.Rows = append(list.Rows, row)
	}

	if len(list.Rows) > 0 {
		list.Summary = p.outcomeSummary()
	}
	if p.Lost > 0 {
		list.Notes = []string{fmt.Sprintf("%d Pods in the cluster were not recorded, because too many were bound at once", p.Lost)}
	}
	return list
}

// outcomeSummary returns the percentage of each outcome among the Pods with binary affinity.
func (p *Report) outcomeSummary() string {
	withAffinity := len(p.Records) - p.Outcomes[placement.NotAsked] // NotAsked is the outcome of a Pod without it
	texts := []string{fmt.Sprintf("%d Pods, %d with binary affinity", len(p.Records), withAffinity)}
	for _, outcome := range placement.Outcomes() {
		if count := p.Outcomes[outcome]; count > 0 && outcome != placement.NotAsked {
			percent := (200*count + withAffinity) / (2 * withAffinity) // rounded to the nearest integer
			texts = append(texts, fmt.Sprintf("%s %d%%", outcome, percent))
		}
	}
	return strings.Join(texts, "; ")
}
