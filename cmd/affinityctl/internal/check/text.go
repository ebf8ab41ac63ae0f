package check

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file writes check results as a text table.

var tableHeader = []string{"VERDICT", "CODE", "OBJECT", "CLASS", "RELEASE"}

// Text formats the report as a table for a terminal of the given width.
func (r *Report) Text(width int) string {
	var b strings.Builder
	if len(r.Results) > 0 {
		b.WriteString(output.Table(width, tableHeader, tableRows(r.Results)))
	}
	for _, warning := range r.Warnings {
		b.WriteString(output.Wrap("warning: "+warning, width, 2))
	}
	b.WriteString(output.Notes(r.Notes, width))
	s := r.Summary
	b.WriteString(output.Wrap(fmt.Sprintf("%d allowed, %d denied, %d warned, %d not governed, %d unknown",
		s.Allowed, s.Denied, s.Warned, s.NotGoverned, s.Unknown), width, 2))
	return b.String()
}

func tableRows(results []Result) []output.Row {
	made := make([]output.Row, 0, len(results))
	for i := range results {
		made = append(made, results[i].row())
	}
	return made
}

func (r *Result) row() output.Row {
	code := "-"
	if r.Code != 0 {
		code = strconv.Itoa(int(r.Code))
	}
	object := objectTitle(r)
	if r.Place != nil && r.Place.Custom {
		object += " " + r.Path // an operator's resource can have several Pod templates
	}
	note := r.Message
	if r.FixHint != "" {
		note += fmt.Sprintf("\n  %s:%d-%d: %s", r.Source.File, r.Source.Line, r.Source.End, r.FixHint)
	}
	for _, warning := range r.Warnings {
		if warning != r.Message {
			note = strings.TrimPrefix(note+"\nwarning: "+warning, "\n")
		}
	}
	return output.Row{Cells: []string{string(r.Verdict), code, object, cmp.Or(r.Class, "-"), cmp.Or(r.Release, "-")}, Note: note}
}
