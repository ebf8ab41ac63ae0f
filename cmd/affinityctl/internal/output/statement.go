package output

import "strings"

// Statement is one step of an explanation whose facts and fixes alternate. Only one of its fields is set, except that
// Ways may belong to a Text.
type Statement struct {
	Text    string
	Ways    []Way
	Quote   string // a line with the message of another program, which is not broken into clauses
	Command Detail
	Drawing func(indent string, width int) string // lines whose indentation has a meaning
}

// FormatStatements formats the indented lines below a heading.
func FormatStatements(statements []Statement, width int) string {
	var b strings.Builder
	for _, s := range statements {
		switch {
		case s.Text != "":
			b.WriteString(WrapClauses("  "+s.Text, width, 4) + formatWays(s.Ways, "    ", width))
		case s.Quote != "":
			b.WriteString(Wrap("  "+s.Quote, width, 4))
		case s.Command.Text != "":
			b.WriteString(Wrap("  "+s.Command.Label+": "+s.Command.Text, 0, 0)) // not wrapped, so that it can be copied
		case s.Drawing != nil:
			b.WriteString(s.Drawing("    ", width))
		default:
			b.WriteString(formatWays(s.Ways, "  ", width))
		}
	}
	return b.String()
}
