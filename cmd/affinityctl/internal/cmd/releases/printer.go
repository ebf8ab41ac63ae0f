package releases

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	auditcmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/audit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
)

// Text formats the releases as a table.
func (r *Report) Text(width int) string { return r.Listing().Text(width) }

// Listing implements output.List.
func (r *Report) Listing() output.Listing {
	listing := output.Listing{
		Header: []string{"NAMESPACE", "RELEASE", "APPLICATION", "CLASS", "SOURCE", "VERDICT", "PODS", "DENIED", "OUTSIDE", "PROBLEMS"},
		Wide:   3, Empty: "No releases found.", Notes: r.Notes,
	}
	for i := range r.Releases {
		one := &r.Releases[i]
		row := output.Row{Note: one.note(), Cells: []string{
			one.Namespace, cmp.Or(one.Name, NoRelease), cmp.Or(one.Application, "-"), cmp.Or(one.Class, "-"), cmp.Or(string(one.Source), "-"),
			cmp.Or(string(one.Verdict), "-"), strconv.Itoa(one.Pods), strconv.Itoa(one.Denied), strconv.Itoa(one.Outside), strconv.Itoa(len(one.Problems)),
		}}
		if one.Name != "" {
			row.Names = output.Names(lineage.HelmRelease.Group, lineage.HelmRelease.Kind, one.Name)
		}
		listing.Rows = append(listing.Rows, row)
	}
	return listing
}

// note returns the lines shown below a release's row: its problems, and its parts if listed.
func (r *Release) note() string {
	var lines []string
	if r.Underived != "" {
		lines = append(lines, "class not received: "+r.Underived)
	}
	for _, other := range r.OtherClasses {
		lines = append(lines, fmt.Sprintf("class %s from %s: %s", other.Class, other.Source, output.Plural(other.Pods, "Pod")))
	}
	for i := range r.Problems {
		lines = append(lines, fmt.Sprintf("%s: %s (%s)", r.Problems[i].Reason, r.Problems[i].Message, auditcmd.ObjectNames(&r.Problems[i])))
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
	if p.Outdated {
		line += ", created before its class applied"
	}
	if p.Message != "" {
		line += ": " + p.Message
	}
	return line
}
