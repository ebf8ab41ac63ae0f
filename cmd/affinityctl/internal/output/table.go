package output

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file lays out tables and wrapped text for a terminal.

// Row is a row of a table, with an optional note that is printed below it.
type Row struct {
	Cells   []string
	Note    string       // one line, like a cell: a newline in it becomes a space
	Lines   []string     // further lines of the note
	Fixes   []review.Fix // the best one is printed below the note
	Members []Member     // takes the place of Fixes if they are for the following rows too
	Names   []string     // the objects of the row, for -o name
	More    []Row        // further notes with their fixes; they have no cells

	HasFault bool // the web UI shows its Lines in red
}

// details formats the lines below the row.
func (row Row) details(width int) string {
	var text string
	var printed []string // several causes can have the same fix
	for _, each := range append([]Row{row}, row.More...) {
		for _, line := range append([]string{each.Note}, each.Lines...) {
			text += formatNote(line, width)
		}
		if fix := formatWays(waysOf(each.Fixes, each.Members), "  ", width); !slices.Contains(printed, fix) {
			text += fix
			printed = append(printed, fix)
		}
	}
	return text
}

// Table formats rows in aligned columns under a header. Notes are indented below their row and do
// not affect column widths.
//
// Only the notes are wrapped to width. A row stays one line, as in kubectl's tables.
func Table(width int, header []string, rows []Row) string {
	lines := alignColumns(header, rows)
	headerLine, rowLines := lines[0], lines[1:]

	var b strings.Builder
	b.WriteString(headerLine + "\n")
	for i, row := range rows {
		b.WriteString(rowLines[i] + "\n" + row.details(width))
	}
	return b.String()
}

// alignColumns returns one line for the header and one for each row.
func alignColumns(header []string, rows []Row) (lines []string) {
	const gap = 2 // spaces between columns
	var b strings.Builder
	columns := tabwriter.NewWriter(&b, 0, 0, gap, ' ', 0)
	for _, row := range append([]Row{{Cells: header}}, rows...) {
		for _, cell := range row.Cells {
			fmt.Fprint(columns, escapeLine(strings.ReplaceAll(cell, "\t", " "))+"\t")
		}
		fmt.Fprintln(columns)
	}
	_ = columns.Flush() // writing to a strings.Builder cannot fail

	for line := range strings.Lines(b.String()) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	return lines
}

// formatNote indents and wraps one line of the note of a row.
func formatNote(line string, width int) string {
	if line == "" {
		return ""
	}
	line = "  " + line
	indent := len(line) - len(strings.TrimLeft(line, " "))
	return WrapClauses(line, width, indent+2)
}

// WrapLines wraps each line to width, and indents its continuation further than the line itself.
func WrapLines(text string, width int) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		indent := len(line) - len(strings.TrimLeft(line, " "))
		b.WriteString(Wrap(strings.TrimSuffix(line, "\n"), width, indent+2))
	}
	return b.String()
}

// Notes formats each note on its own line, with the prefix "note: ".
func Notes(notes []string, width int) string {
	var b strings.Builder
	for _, note := range notes {
		b.WriteString(WrapClauses("note: "+note, width, 2))
	}
	return b.String()
}

// Some joins the first limit names, and counts the rest.
func Some(names []string, limit int) string { return bounded.JoinTruncated(names, limit, len(names)) }

// Wrap escapes a line, breaks it between words to fit width, and indents the continuation lines. It
// never breaks a word, so that names can be copied. A width of 0 turns wrapping off.
func Wrap(line string, width, indent int) string {
	line = escapeLine(line)
	if width == 0 {
		return strings.TrimRight(line, " ") + "\n"
	}

	var text strings.Builder
	column := 0
	for _, word := range wordPattern.FindAllString(line, -1) {
		column += utf8.RuneCountInString(word)
		isFirstWord := text.Len() == 0
		if column > width && !isFirstWord {
			// Start a new line. The indentation leaves at least half of it for text.
			word = strings.Repeat(" ", min(indent, width/2)) + strings.TrimLeft(word, " ")
			column = utf8.RuneCountInString(word)
			text.WriteByte('\n')
		}
		text.WriteString(word)
	}
	return text.String() + "\n"
}

// WrapClauses is like Wrap for a cause or a fix, whose length depends on the names in it. Piped output may be searched,
// so with a width of 0 it breaks only a line that exceeds MaxLine, and only after a whole clause.
func WrapClauses(line string, width, indent int) string {
	const minLine = 32 // longer than the margin, so that the rest gets shorter
	if width == 0 && len(line) > MaxLine {
		for _, separator := range []string{"; ", ", and ", ": ", ", "} { // the strongest first
			if at := strings.LastIndex(line[:MaxLine], separator); at > minLine {
				margin := strings.Repeat(" ", min(indent, minLine))
				return Wrap(line[:at+1], 0, 0) + WrapClauses(margin+line[at+2:], 0, indent)
			}
		}
	}
	return Wrap(line, width, indent)
}

// wordPattern matches a word and its leading spaces. A comma also ends a word, so that
// comma-separated lists can wrap.
var wordPattern = regexp.MustCompile(` *[^ ,]*,+| *[^ ,]+`)
