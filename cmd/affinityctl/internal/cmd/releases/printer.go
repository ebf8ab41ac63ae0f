package releases

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the releases as a table.
func (r *Report) Text(width int) string {
	if len(r.Releases) == 0 {
		return "No releases found.\n" + output.Notes(r.Notes, width)
	}
	rows := make([]output.Row, 0, len(r.Releases))
	for i := range r.Releases {
		one := &r.Releases[i]
		rows = append(rows, output.Row{Note: one.note(), Cells: []string{one.Namespace, cmp.Or(one.Name, "-"), cmp.Or(one.Application, "-"),
			cmp.Or(one.Class, "-"), cmp.Or(string(one.Source), "-"), cmp.Or(string(one.Verdict), "-"), strconv.Itoa(one.Pods)}})
	}
	return output.Table(width, []string{"NAMESPACE", "RELEASE", "APPLICATION", "CLASS", "SOURCE", "VERDICT", "PODS"}, rows) + output.Notes(r.Notes, width)
}

// note returns the lines shown below a release's row: its problems, and its parts if listed.
func (r *Release) note() string {
	var lines []string
	if r.Underived != "" {
		lines = append(lines, "class not received: "+r.Underived)
	}
	for i := range r.Parts {
		lines = append(lines, r.Parts[i].line())
	}
	if wrong := r.Denied + r.Warned + r.Unknown + r.Outside; wrong > 0 && len(r.Parts) == 0 {
		lines = append(lines, fmt.Sprintf("%d denied, %d warned, %d unknown; %d on a node outside its class", r.Denied, r.Warned, r.Unknown, r.Outside))
	}
	if r.Spared > 0 {
		lines = append(lines, fmt.Sprintf("%d violate their class or tenant but are admitted", r.Spared))
	}
	return strings.Join(lines, "\n  ")
}

func (p *Part) line() string {
	line := fmt.Sprintf("%s %s: %s", p.Object.Kind, p.Object.Name, p.Verdict)
	if p.Node != "" {
		line += " on " + p.Node
	}
	if p.Outside {
		line += ", outside its class"
	}
	if p.Message != "" {
		line += ": " + p.Message
	}
	return line
}
