package output

import (
	"fmt"
	"slices"
	"strings"
)

const (
	maxCauses = 20
	// maxRepeatedText is the length up to which repeating an obstacle is shorter than referring to it.
	maxRepeatedText = 40
)

// ListBetween joins as many names as fit on an indented line between before and after, and counts the rest.
func ListBetween(before string, names []string, after string) string {
	const indentation = 6 // enough for "note: "
	shown := MaxListed
	for shown > 1 && indentation+len(before+Some(names, shown)+after) > MaxLine {
		shown--
	}
	return before + Some(names, shown) + after
}

// SummaryPrinter builds a text report.
type SummaryPrinter struct {
	strings.Builder
	Width int // of the terminal; 0 for none

	printedObstacles []string
}

// Line escapes and prints a line.
func (p *SummaryPrinter) Line(indent int, text string) {
	p.WriteString(WrapClauses(strings.Repeat(" ", indent)+text, p.Width, indent+2))
}

// Causes prints an entry for each cause, up to a limit.
func (p *SummaryPrinter) Causes(causes []Cause) {
	p.Entries(MapSlice(causes[:min(maxCauses, len(causes))], Cause.Entry)...)
	if more := len(causes) - maxCauses; more > 0 {
		p.Line(0, fmt.Sprintf("and %s; -o json lists all", Plural(more, "more cause")))
	}
}

// Entries prints each entry with its indented lines and its table.
func (p *SummaryPrinter) Entries(entries ...Entry) {
	for i := range entries {
		e := &entries[i]
		if e.Heading != "" {
			p.Line(0, e.Heading)
		}
		p.explain(e)
		if len(e.Rows) > 0 {
			p.WriteString(Table(p.Width, indented(e.Header), MapSlice(e.Rows, func(row Row) Row {
				row.Cells = indented(row.Cells)
				return row
			})))
		}
	}
}

// indented returns the cells of a row that starts below the text of an entry.
func indented(cells []string) []string { return append([]string{"  " + cells[0]}, cells[1:]...) }

// explain prints the indented lines of an entry.
func (p *SummaryPrinter) explain(e *Entry) {
	for _, o := range e.Obstacles {
		if o.Stage != "" && len(o.Text) > maxRepeatedText && slices.Contains(p.printedObstacles, o.Text) {
			o.Text = strings.ReplaceAll(o.Stage, "_", " ") + ", as above"
		}
		p.printedObstacles = append(p.printedObstacles, o.Text)
		p.Line(2, o.String())
	}
	for _, line := range e.Lines {
		p.Line(2, line)
	}

	p.WriteString(e.FixText(p.Width))
	if e.Option.Text != "" {
		label := "fix: "
		if len(e.Fixes) > 0 {
			label = "or: "
		}
		p.Line(2, label+e.Option.String())
	}
}

// Notes prints notes.
func (p *SummaryPrinter) Notes(notes []Note) {
	for _, note := range notes {
		if note.Detail == "" {
			p.Line(0, "note: "+note.String())
		} else {
			p.Line(0, "note: "+note.Text+":")
			p.Line(2, note.Detail)
		}
	}
}
