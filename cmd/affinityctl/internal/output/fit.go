package output

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Width is how many columns of text fit on a line of w; 0 where there is no bound,
// which is so of everything but a terminal.
func Width(w io.Writer) int {
	file, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return 0
	}
	width, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// Row is a line of a table, and what is said below it.
type Row struct {
	Cells []string
	Note  string
}

// Table aligns columns under a header, within a width if that is not 0. What is wider becomes
// a block for each row, a cell on each line: a terminal would tear names at its edge. The
// first column names the row. Notes stand indented below their row and do not widen a column.
func Table(width int, header []string, rows []Row) string {
	lines, widest := aligned(header, rows)
	if width > 0 && widest > width {
		return blocks(width, header, rows)
	}
	var b strings.Builder
	b.WriteString(lines[0] + "\n")
	for i, row := range rows {
		b.WriteString(lines[i+1] + "\n" + below(row.Note, width))
	}
	return b.String()
}

// blank takes the place of control characters: they may be in what a file calls an object, and
// would move the columns.
func blank(r rune) rune {
	if r < ' ' || r == 0x7f {
		return ' '
	}
	return r
}

// aligned are the header and the rows in columns, and how wide the widest of them is.
func aligned(header []string, rows []Row) (lines []string, widest int) {
	const gap = 2 // blanks between columns
	var b strings.Builder
	columns := tabwriter.NewWriter(&b, 0, 0, gap, ' ', 0)
	for _, row := range append([]Row{{Cells: header}}, rows...) {
		for _, cell := range row.Cells {
			fmt.Fprint(columns, strings.Map(blank, cell)+"\t")
		}
		fmt.Fprintln(columns)
	}
	_ = columns.Flush() // a Builder takes everything
	for line := range strings.Lines(b.String()) {
		line = strings.TrimRight(line, " \n")
		lines, widest = append(lines, line), max(widest, utf8.RuneCountInString(line))
	}
	return lines, widest
}

func blocks(width int, header []string, rows []Row) string {
	label := 0
	for _, name := range header[1:] {
		label = max(label, utf8.RuneCountInString(name))
	}
	var b strings.Builder
	for _, row := range rows {
		fmt.Fprintln(&b, row.Cells[0])
		for i, cell := range row.Cells[1:] {
			if cell != "-" {
				lead := fmt.Sprintf("    %-*s  ", label, strings.TrimSpace(header[i+1]))
				b.WriteString(Wrap(lead+cell, width, len(lead)))
			}
		}
		b.WriteString(below(row.Note, width))
	}
	return b.String()
}

// below is a note, of one line or several, as it stands under its row.
func below(note string, width int) string {
	if note == "" {
		return ""
	}
	var b strings.Builder
	for line := range strings.SplitSeq("  "+note, "\n") {
		b.WriteString(Wrap(line, width, len(line)-len(strings.TrimLeft(line, " "))+2))
	}
	return b.String()
}

// Notes are what the reader of an answer should know, on a line each.
func Notes(notes []string, width int) string {
	var b strings.Builder
	for _, note := range notes {
		b.WriteString(Wrap("note: "+note, width, 2))
	}
	return b.String()
}

// Some names the first few, and says how many more there are.
func Some(names []string, few int) string { return bounded.JoinTruncated(names, few, len(names)) }

// Wrap breaks a line between words where it would pass the width, and indents what
// follows. A word is never broken: names are copied from here.
func Wrap(line string, width, indent int) string {
	if width == 0 {
		return strings.TrimRight(line, " ") + "\n"
	}
	var text strings.Builder
	column := 0
	for _, word := range words.FindAllString(line, -1) {
		if column += utf8.RuneCountInString(word); column > width && text.Len() > 0 {
			word = strings.Repeat(" ", min(indent, width/2)) + strings.TrimLeft(word, " ")
			column = utf8.RuneCountInString(word)
			text.WriteByte('\n')
		}
		text.WriteString(word)
	}
	return text.String() + "\n"
}

// words end, in a list without blanks, with a comma.
var words = regexp.MustCompile(` *[^ ,]*,+| *[^ ,]+`)
