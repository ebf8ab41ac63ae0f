package audit

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Text formats the report for a terminal.
func (r Report) Text(width int) string {
	var b strings.Builder
	for i := range r.Releases {
		printRelease(&b, &r.Releases[i], width)
	}
	b.WriteString(output.Notes(r.Notes, width))
	s := r.Summary
	b.WriteString(output.Wrap(fmt.Sprintf("Pods: %d (%d allowed, %d denied, %d warned, %d not governed, %d unknown), %d on a node outside their class",
		s.Pods, s.Allowed, s.Denied, s.Warned, s.NotGoverned, s.Unknown, s.Outside), width, 2))
	if s.Missing+s.Underived > 0 {
		b.WriteString(output.Wrap(fmt.Sprintf("Missing Pods that would be denied: %d. Releases that have not received their class: %d", s.Missing, s.Underived), width, 2))
	}
	b.WriteString(output.Wrap(r.scope(), width, 2))
	return b.String()
}

// scope names the namespaces that were read, so that an empty report is not mistaken for a clean
// cluster.
func (r Report) scope() string {
	if r.Namespace == "" {
		return "All namespaces were read"
	}
	return fmt.Sprintf("Only namespace %s was read; use -A for all namespaces", r.Namespace)
}

func printRelease(b *strings.Builder, r *audit.Release, width int) {
	head := "No release, namespace " + r.Namespace
	if r.Release != "" {
		head = "HelmRelease " + r.Release
		if !strings.HasPrefix(r.Release, r.Namespace+"/") {
			head += ", namespace " + r.Namespace
		}
	}
	head += fmt.Sprintf(" (class %s, mode %s): %d of %d Pods", cmp.Or(r.Class, "none"), cmp.Or(string(r.Mode), "none"), len(r.Findings), r.Pods)
	b.WriteString(output.Wrap(head, width, 2))
	for _, group := range groupFindings(r.Findings) {
		first := group[0]
		b.WriteString(output.Wrap(fmt.Sprintf("  %s: %s", headline(&first), first.Sentence()), width, 4))
		b.WriteString(output.Wrap("    "+podNames(group), width, 4))
	}
	if r.Underived != "" {
		b.WriteString(output.Wrap("  Class not received: "+r.Underived, width, 4))
	}
	for _, w := range r.Workloads {
		b.WriteString(output.Wrap(fmt.Sprintf("  %s %s %s: %s", w.Kind, w.Name, w.Lacks(), w.Message), width, 4))
	}
}

// groupFindings groups findings with the same headline and message, in order of first appearance.
func groupFindings(all []audit.Finding) [][]audit.Finding {
	at := map[string]int{}
	var groups [][]audit.Finding
	for _, f := range all {
		key := headline(&f) + f.Message
		i, ok := at[key]
		if !ok {
			i = len(groups)
			at[key], groups = i, append(groups, nil)
		}
		groups[i] = append(groups[i], f)
	}
	return groups
}

func headline(f *audit.Finding) string {
	text := string(f.Verdict)
	if f.Code != 0 {
		text += fmt.Sprintf(" %d", f.Code)
	}
	if f.Outside {
		text += ", outside its class"
	}
	return text
}

// podNames lists the Pods of a group. It adds the node of each Pod that is outside its class.
func podNames(group []audit.Finding) string {
	var all []string
	for _, f := range group {
		name := f.Pod
		if f.Outside {
			name += " on " + f.Node
		}
		all = append(all, name)
	}
	return output.Some(all, audit.Shown)
}

// writePolicyReports prints the findings as a List of PolicyReports.
func (r Report) writePolicyReports(w io.Writer) error {
	reports := r.PolicyReports("affinity", "affinityctl", time.Now())
	return output.Object(w, output.YAML, map[string]any{"apiVersion": "v1", "kind": "List", "items": reports})
}

// Text formats the report as a table.
func (s *MisplacedReport) Text(width int) string {
	if len(s.Placed) == 0 {
		return cmp.Or(output.Notes(s.Notes, width), "Every Pod and Machine could still be scheduled on its current node.\n")
	}
	rows := make([]output.Row, 0, len(s.Placed))
	for _, p := range s.Placed {
		rows = append(rows, output.Row{Cells: []string{p.Namespace, cmp.Or(p.Owner, "-"), p.Kind + " " + p.Name, p.Node}, Note: strings.Join(p.Why, "; ")})
	}
	return output.Table(width, []string{"NAMESPACE", "OWNER", "PLACED", "NODE"}, rows) + output.Notes(s.Notes, width)
}
