package output

import (
	"strings"

	"github.com/cozystack/affinityclass/webhook/review"
)

// commandLabel starts a line that is never wrapped, so that its command can be copied.
const commandLabel = "run: "

// Advice returns the cause of a problem, its fixes and their commands, each on its own line.
func Advice(problem string, fixes []review.Fix) []string {
	var lines []string
	if problem != "" {
		lines = append(lines, "cause: "+problem)
	}
	label := "fix: "
	for _, fix := range fixes {
		lines, label = append(lines, label+fix.Instruction()), "or: "
		if fix.Command != "" {
			lines = append(lines, commandLabel+fix.Command)
		}
	}
	return lines
}

// Indent indents lines by a number of spaces, and wraps all except the commands of Advice.
func Indent(lines []string, spaces, width int) string {
	var b strings.Builder
	for _, line := range lines {
		line = strings.Repeat(" ", spaces) + line
		if text := strings.TrimLeft(line, " "); strings.HasPrefix(text, commandLabel) {
			b.WriteString(line + "\n")
		} else {
			b.WriteString(Wrap(line, width, len(line)-len(text)+2))
		}
	}
	return b.String()
}
