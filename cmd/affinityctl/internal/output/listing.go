package output

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"
)

// This file prints the reports of list commands: as a table, with -o wide, -o name or --no-headers.

// List is a report that has one row for each object.
type List interface {
	Report
	Listing() Listing
}

// Listing is the table of a List.
type Listing struct {
	Header   []string
	Wide     int // the number of columns that only -o wide shows
	Trailing int // the number of columns after the wide ones, which otherwise come last
	Rows     []Row

	// Preface formats what is printed between the title and the table, such as the causes that rows share. It is optional.
	Preface func(width int) string

	Title   string   // printed above the table
	Empty   string   // printed instead of the title and the table if there are no rows
	Summary string   // printed below the table
	Notes   []string // printed last; with -o name and --no-headers they go to standard error
}

// Text formats the listing without its wide columns.
func (l Listing) Text(width int) string { return l.Narrow().wideText(width) }

// wideText formats the listing with all of its columns.
func (l Listing) wideText(width int) string {
	const continuationIndent = 2
	var b strings.Builder
	paragraph := func(text string) {
		for line := range strings.Lines(text) {
			b.WriteString(Wrap(strings.TrimSuffix(line, "\n"), width, continuationIndent))
		}
	}
	if len(l.Rows) == 0 {
		paragraph(l.Empty)
	} else {
		paragraph(l.Title)
		if l.Preface != nil {
			b.WriteString(l.Preface(width))
		}
		b.WriteString(Table(width, l.Header, l.Rows))
	}
	paragraph(l.Summary)
	return b.String() + Notes(l.Notes, width)
}

// Narrow returns the listing without its wide columns.
func (l Listing) Narrow() Listing {
	end := len(l.Header) - l.Trailing
	start := end - l.Wide
	withoutWide := func(cells []string) []string { return slices.Concat(cells[:start], cells[end:]) }

	l.Header = withoutWide(l.Header)
	l.Wide = 0
	l.Rows = slices.Clone(l.Rows)
	for i := range l.Rows {
		l.Rows[i].Cells = withoutWide(l.Rows[i].Cells)
	}
	return l
}

// bareRows formats exactly one line for each row, for scripts.
func (l Listing) bareRows() string {
	if len(l.Rows) == 0 {
		return ""
	}
	// The first row takes the place of the header. The width of the table does not matter, because no line is wrapped.
	lines := alignColumns(l.Rows[0].Cells, l.Rows[1:])
	return strings.Join(lines, "\n") + "\n"
}

// names formats the names of the rows, one on each line.
func (l Listing) names() string {
	var b strings.Builder
	for _, row := range l.Rows {
		for _, name := range row.Names {
			b.WriteString(Line(name) + "\n")
		}
	}
	return b.String()
}

// Names returns the value of Row.Names for one object, in kubectl's form: pod/web-0 or
// deployment.apps/web. group is empty for the core API group.
func Names(group, kind, name string) []string {
	return []string{strings.TrimSuffix(strings.ToLower(kind)+"."+group, ".") + "/" + name}
}

// Age formats the time since an RFC 3339 timestamp as kubectl does, such as 5m or 3d2h. It returns
// "-" if there is no timestamp.
func Age(timestamp string) string {
	at, err := time.Parse(time.RFC3339, timestamp)
	if err != nil || at.IsZero() {
		return "-"
	}
	return duration.HumanDuration(max(time.Since(at), 0)) // the clocks of the cluster and the user may differ
}

// JoinOrDash joins values with commas for a table cell. It returns "-" if there are none.
func JoinOrDash(values []string) string {
	if len(values) == 0 {
		return "-"
	}
	return strings.Join(values, ",")
}
