package why

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	auditcmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/audit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Text formats the report for a terminal.
func (r *Report) Text(width int) string {
	var b strings.Builder
	for n := range r.Items {
		if item := &r.Items[n]; n > 0 && item.controlled && item.repeats(&r.Items[n-1]) {
			b.WriteString(output.Wrap(fmt.Sprintf("The same applies to Pod %s on %s", item.Object.Name, cmp.Or(item.Node, "no node")), width, 2))
			continue
		}
		if n > 0 {
			b.WriteString("\n")
		}
		r.Items[n].text(&b, width)
	}
	for i := range r.Problems {
		b.WriteString(auditcmd.FormatProblem(&r.Problems[i], "", width))
		for _, other := range r.Problems[i].Fixes[min(1, len(r.Problems[i].Fixes)):] {
			b.WriteString(output.Wrap("  other fix: "+other.Instruction(), width, 4))
		}
		for _, detail := range r.Problems[i].Details {
			b.WriteString(output.Wrap("  detail: "+detail, width, 4))
		}
	}
	b.WriteString(output.Notes(r.Notes, width))
	return b.String()
}

// repeats reports whether two Pods have the same result.
func (i *Item) repeats(other *Item) bool {
	return i.Path == "" && other.Path == "" && i.Verdict == other.Verdict && i.Class == other.Class && i.Outside == other.Outside && i.summary() == other.summary()
}

func (i *Item) text(b *strings.Builder, width int) {
	line := func(text string, indent int) { b.WriteString(output.Wrap(text, width, indent)) }
	o := i.Object
	head := fmt.Sprintf("%s %s/%s: %s (%s", o.Kind, o.Namespace, o.Name, i.Verdict, i.Reason)
	if i.Code != 0 {
		head += fmt.Sprintf(", %d", i.Code)
	}
	if head += ")"; i.Outside {
		head += ", outside its class"
	}
	line(head, 2)
	switch {
	case i.ReservedNodes:
		line(fmt.Sprintf("  the cluster reserves nodes in every namespace (reservedNodes), so this holds whatever the mode of %s:", o.Namespace), 4)
	case i.Governed, i.Reason == review.NodeAgent:
	case i.namespaceUnread:
		line(fmt.Sprintf("  Namespace %s was not read, so it may or may not be governed; in %s mode the result would be:", o.Namespace, i.Mode), 4)
	default:
		line(fmt.Sprintf("  namespace %s is not governed, so the webhook is not called; in %s mode the result would be:", o.Namespace, i.Mode), 4)
	}
	line("  "+i.summary(), 4)
	b.WriteString(output.Fix(i.Fixes, "  ", width))
	for _, warning := range i.Warnings[:len(i.Warnings)-i.repeated] {
		if !slices.Contains(i.ignored, warning) {
			line("  warning: "+warning, 4)
		}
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
	if i.Lineage.Why != "" && !i.Lineage.IsPlain() {
		line(fmt.Sprintf("    %s: %s", i.Lineage.Outcome, i.Lineage.Why), 6)
	}
}

// summary explains the verdict in one sentence.
func (i *Item) summary() string {
	switch {
	case i.Verdict == review.Unknown:
		return "could not determine the verdict: " + i.Problem
	case i.Message != "":
		return i.Problem
	case i.Reason == review.NodeAgent:
		return "it is a node agent, which the webhook checks only where a label governs the namespace"
	case i.Verdict == review.NotGoverned && i.ReservedNodes:
		return "it stays off the reserved nodes"
	case i.Verdict == review.NotGoverned:
		return "no requirements apply: it has no class, and its namespace has no list of allowed classes"
	case i.Reason == review.Exempt:
		return "it violates its class or fence, and is admitted only if created by a user named in AffinityExemption " + i.exemption
	case i.Outside || i.Outdated:
		return cmp.Or(i.Problem, "it is not inside its class")
	case i.Reason == review.ClassChanging:
		return "it satisfies a previous class of its release, which is accepted until the release is Ready"
	case len(i.Patch) > 0:
		return "it satisfies all requirements after injection"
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
	for _, other := range i.Fixes[min(1, len(i.Fixes)):] {
		add("other fix", other.Instruction())
	}
	for _, violation := range i.Violations {
		add("detail", violation.Field+": "+violation.Message)
	}
	class := i.Class
	if i.Selector != "" {
		class += " (" + i.Selector + ")"
	}
	add("class", class)
	add("named by", i.ClassSource)
	name := "injection"
	for _, op := range i.Patch {
		if strings.HasPrefix(op.Path, "/spec/") { // the rest only records these operations in an annotation
			value, _ := json.Marshal(op.Value) // plain data
			add(name, strings.TrimSuffix(fmt.Sprintf("%s %s %s", op.Op, op.Path, value), " null"))
			name = ""
		}
	}
	if i.SpreadRelaxedBy != "" {
		add("spread", "ScheduleAnyway instead of DoNotSchedule, because "+i.SpreadRelaxedBy+" may tie the Pod to a domain")
	}
	switch {
	case i.Outside:
		add("node", i.Node+" (outside its class)")
	case i.nodeUnread && i.Node != "":
		add("node", i.Node+" (nodes were not read, so it may be outside its class)")
	}
	add("release", i.Release)
	add("mode", string(i.Mode))
	add("labels", strings.Join(i.Labels, ", "))
	add("scheduling", i.Scheduling)
	add("placed", i.Placed)
	return rows
}
