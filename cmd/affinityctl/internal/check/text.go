package check

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

var header = []string{"VERDICT", "CODE", "OBJECT", "CLASS", "RELEASE"}

// Text formats the report as a table for a terminal of the given width.
// Text is the report for people.
func (r *Report) Text(width int) string {
	var b strings.Builder
	if len(r.Results) > 0 {
		b.WriteString(output.Table(width, header, rows(r.Results)))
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

func rows(results []Result) []output.Row {
	made := make([]output.Row, 0, len(results))
	for i := range results {
		made = append(made, results[i].row())
	}
	return made
}

// Rows writes the results of a report for people before there is all of it.
type Rows struct {
	out     io.Writer
	table   output.Rolling
	waiting []output.Row
	written int
}

// NewRows writes to out.
func NewRows(out io.Writer) *Rows {
	return &Rows{out: out, table: output.Rolling{Width: output.Width(out), Header: header}}
}

// Rows written at once are aligned with one another. The first do not wait for many.
const (
	firstRows  = 8
	rowsAtOnce = 64
)

// Tell writes further results, or has them wait for more.
func (r *Rows) Tell(results []Result) error {
	r.waiting = append(r.waiting, rows(results)...)
	if len(r.waiting) < min(rowsAtOnce, firstRows+r.written) {
		return nil
	}
	return r.Flush()
}

// Flush writes those that wait.
func (r *Rows) Flush() error {
	if len(r.waiting) == 0 {
		return nil
	}
	_, err := io.WriteString(r.out, output.Visible(r.table.Part(r.waiting)))
	r.written += len(r.waiting)
	r.waiting = nil
	return err
}

// Told says how many have been written, and can be taken back no more.
func (r *Rows) Told() int { return r.written }

// Rest writes what of a report has not been, if anything has, and takes the results out of it.
func (r *Rows) Rest(report *Report) error {
	if r.written == 0 {
		return nil
	}
	rest := report.Results[r.written:]
	r.waiting, report.Results = nil, nil
	return errors.Join(r.Tell(rest), r.Flush())
}

// Kept are results that are written when there is all of them.
type Kept []Result

// Tell keeps further ones.
func (k *Kept) Tell(results []Result) error {
	*k = append(*k, results...)
	return nil
}

// Told is 0: nobody has seen any.
func (k *Kept) Told() int { return 0 }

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
	if r.Mend != "" {
		note += fmt.Sprintf("\n  %s:%d-%d: %s", r.Source.File, r.Source.Line, r.Source.End, r.Mend)
	}
	for _, warning := range r.Warnings {
		if warning != r.Message {
			note = strings.TrimPrefix(note+"\nwarning: "+warning, "\n")
		}
	}
	return output.Row{Cells: []string{string(r.Verdict), code, object, cmp.Or(r.Class, "-"), cmp.Or(r.Release, "-")}, Note: note}
}
