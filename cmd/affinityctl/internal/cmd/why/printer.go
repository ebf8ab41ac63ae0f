package why

import (
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Text formats the report for a terminal.
func (r *Report) Text(width int) string {
	var b strings.Builder
	for n := range r.Items {
		if n > 0 {
			b.WriteString("\n")
		}
		r.Items[n].text(&b, width)
	}
	b.WriteString(output.Notes(r.Notes, width))
	return b.String()
}

func (i *Item) text(b *strings.Builder, width int) {
	line := func(text string, indent int) { b.WriteString(output.Wrap(text, width, indent)) }
	o := i.Object
	head := fmt.Sprintf("%s %s/%s: %s (%s", o.Kind, o.Namespace, o.Name, i.Verdict, i.Reason)
	if i.Code != 0 {
		head += fmt.Sprintf(", %d", i.Code)
	}
	line(head+")", 2)
	if i.Governed {
		line("  "+i.summary(), 4)
	} else {
		line(fmt.Sprintf("  namespace %s is not governed, so the webhook is not called; in %s mode the result would be:", o.Namespace, i.Mode), 4)
		line("  "+i.summary(), 4)
	}
	for _, violation := range i.Violations {
		line(fmt.Sprintf("  - %s: %s", violation.Field, violation.Message), 6)
	}
	for _, warning := range i.Warnings[:len(i.Warnings)-i.repeated] {
		line("  warning: "+warning, 4)
	}
	for _, row := range i.rows() {
		const column = 11
		line(fmt.Sprintf("  %-*s%s", column, row[0], row[1]), column+2)
	}
	if i.Next != "" {
		fmt.Fprintf(b, "  next       %s\n", i.Next) // not wrapped, so that it can be copied
	}
	line("  lineage", 4)
	i.Lineage.Tree(b, "    ", width)
	if i.Lineage.Why != "" {
		line(fmt.Sprintf("    %s: %s", i.Lineage.Outcome, i.Lineage.Why), 6)
	}
}

// summary explains the verdict in one sentence.
func (i *Item) summary() string {
	switch {
	case i.Verdict == review.Unknown:
		return "could not determine the verdict: " + i.Message
	case i.Message != "":
		return i.Message
	case i.Verdict == review.NotGoverned:
		return "no requirements apply: no release in its lineage names an AffinityClass, and no tenant restricts its namespace"
	default:
		return "it satisfies all requirements"
	}
}

func (i *Item) rows() [][2]string {
	rows := [][2]string{}
	add := func(name, value string) {
		if value != "" {
			rows = append(rows, [2]string{name, value})
		}
	}
	class := i.Class
	if i.Selector != "" {
		class += " (" + i.Selector + ")"
	}
	add("class", class)
	add("release", i.Release)
	add("mode", string(i.Mode))
	add("labels", strings.Join(i.Labels, ", "))
	add("scheduling", i.Scheduling)
	add("placed", i.Placed)
	return rows
}
