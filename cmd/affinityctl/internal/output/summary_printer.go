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
	for i := range causes[:min(maxCauses, len(causes))] {
		c := &causes[i]
		if c.Kind == "" {
			p.Line(0, c.Problem)
		} else {
			p.Line(0, ListBetween(c.Kind+" ", c.Names, ": "+c.Problem))
		}
		p.Explain(c)
	}
	if more := len(causes) - maxCauses; more > 0 {
		p.Line(0, fmt.Sprintf("and %s; -o json lists all", Plural(more, "more cause")))
	}
}

// Explain prints the indented lines of a cause.
func (p *SummaryPrinter) Explain(c *Cause) {
	for _, o := range c.Obstacles {
		if o.Stage != "" && len(o.Text) > maxRepeatedText && slices.Contains(p.printedObstacles, o.Text) {
			o.Text = strings.ReplaceAll(o.Stage, "_", " ") + ", as above"
		}
		p.printedObstacles = append(p.printedObstacles, o.Text)
		p.Line(2, o.String())
	}
	for _, detail := range c.Details {
		p.Line(2, detail)
	}

	p.WriteString(Fix(c.Fixes, "  ", p.Width))
	if c.Option.Text != "" {
		label := "fix: "
		if len(c.Fixes) > 0 {
			label = "or: "
		}
		p.Line(2, label+c.Option.String())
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
