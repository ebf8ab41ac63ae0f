package audit

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Text formats the report for a terminal.
func (r Report) Text(width int) string {
	return r.Details(width) + output.Wrap(r.scope(), width, 2)
}

// Details is Text without the line that refers to the flags of the audit command.
func (r Report) Details(width int) string {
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
	if len(s.Problems) > 0 {
		var counts []string
		for _, reason := range slices.Sorted(maps.Keys(s.Problems)) {
			counts = append(counts, fmt.Sprintf("%d %s", s.Problems[reason], reason))
		}
		b.WriteString(output.Wrap("Other problems: "+strings.Join(counts, ", "), width, 2))
	}
	return b.String()
}

// Listing implements output.List. It has a row for each object with a finding or problem.
func (r Report) Listing() output.Listing {
	listing := output.Listing{
		Header: []string{"NAMESPACE", "OBJECT", "VERDICT", "REASON", "CLASS", "RELEASE", "NODE"},
		Empty:  "No problems found.", Summary: r.scope(), Notes: r.Notes,
	}
	named := map[[3]string]bool{}
	for i := range r.Releases {
		release := &r.Releases[i]
		add := func(namespace, kind, name string, verdict review.Kind, reason review.Reason, node string, advice audit.Advice) {
			row := output.Row{Note: advice.Problem, Fixes: advice.Fixes, Cells: []string{namespace, strings.ToLower(kind) + "/" + name, cmp.Or(string(verdict), "-"), string(reason),
				cmp.Or(release.Class, "-"), cmp.Or(release.Release, "-"), cmp.Or(node, "-")}}
			if key := [3]string{namespace, kind, name}; !named[key] {
				named[key], row.Names = true, output.Names("", kind, name)
			}
			listing.Rows = append(listing.Rows, row)
		}
		for _, f := range release.Findings {
			add(release.Namespace, "Pod", f.Pod, f.Verdict, f.Reason, f.Node, adviceOn(&f))
		}
		for _, w := range release.Workloads {
			add(release.Namespace, w.Kind, w.Name, w.Verdict, w.Reason, "", audit.Advice{Problem: w.Lacks() + ": " + w.Problem, Fixes: w.Fixes})
		}
		if release.Underived != "" {
			add(release.Namespace, "HelmRelease", path.Base(release.Release), "", review.ClassUnderived, "", audit.Advice{Problem: release.Underived})
		}
		for _, p := range release.Problems {
			for _, object := range p.Objects {
				add(object.Namespace, object.Kind, object.Name, "", p.Reason, "", p.Advice)
			}
		}
	}
	return listing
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
	head := "Namespace " + r.Namespace
	if r.Release != "" {
		head = "HelmRelease " + r.Release
		if !strings.HasPrefix(r.Release, r.Namespace+"/") {
			head += ", namespace " + r.Namespace
		}
	}
	class := cmp.Or(r.Class, "none")
	if r.ClassSource != "" {
		class += " from " + r.ClassSource
	}
	head += fmt.Sprintf(" (class %s, mode %s): %d of %d Pods", class, cmp.Or(string(r.Mode), "none"), len(r.Findings), r.Pods)
	b.WriteString(output.Wrap(head, width, 2))
	workloads := slices.Clone(r.Workloads)
	for _, group := range groupFindings(r.Findings) {
		first := group[0]
		first.Outside = slices.ContainsFunc(group, func(f audit.Finding) bool { return f.Outside })
		title, advice := first.Workload.Kind+" "+first.Workload.Name, adviceOn(&first)
		if at := slices.IndexFunc(workloads, func(w audit.Workload) bool { return w.Kind+" "+w.Name == title && w.Reason == first.Reason }); at >= 0 {
			title += " " + workloads[at].Lacks()
			workloads = slices.Delete(workloads, at, at+1)
		}
		b.WriteString(output.Wrap(fmt.Sprintf("  %s: %s: %s", title, headline(&first), advice.Problem), width, 4))
		if first.Workload.Kind != "Pod" || first.Outside {
			b.WriteString(output.Wrap("    Pods: "+podNames(group), width, 6))
		}
		if !slices.ContainsFunc(r.Problems, func(p audit.Problem) bool { return p.Workload == first.Workload && slices.Equal(p.Fixes, advice.Fixes) }) {
			b.WriteString(output.Fix(advice.Fixes, "    ", width)) // otherwise it follows below, with its cause
		}
	}
	if r.Underived != "" {
		b.WriteString(output.Wrap("  Class not received: "+r.Underived, width, 4))
	}
	for _, w := range workloads {
		b.WriteString(output.Wrap(fmt.Sprintf("  %s %s %s: %s", w.Kind, w.Name, w.Lacks(), w.Problem), width, 4) + output.Fix(w.Fixes, "    ", width))
	}
	for i := range r.Problems {
		b.WriteString(FormatProblem(&r.Problems[i], "  ", width))
	}
}

func adviceOn(f *audit.Finding) audit.Advice {
	if f.Problem == "" {
		return audit.Advice{Problem: f.Sentence()}
	}
	if f.Verdict == review.Unknown {
		return audit.Advice{Problem: "verdict unknown: " + f.Problem, Fixes: f.Fixes}
	}
	return f.Advice
}

// FormatProblem formats the cause of a problem, the affected objects and the fix on separate lines.
func FormatProblem(p *audit.Problem, indent string, width int) string {
	subject := cmp.Or(p.Workload, p.Objects[0])
	text := output.Wrap(fmt.Sprintf("%s%s %s: %s: %s", indent, subject.Kind, subject.Name, p.Reason, p.Problem), width, len(indent)+2)
	if others := slices.DeleteFunc(slices.Clone(p.Objects), func(o audit.Object) bool { return o == subject }); len(others) > 0 {
		text += output.Wrap(indent+"  affects: "+ObjectNames(&audit.Problem{Objects: others}), width, len(indent)+4)
	}
	return text + output.Fix(p.Fixes, indent+"  ", width)
}

// ObjectNames lists the first objects that a problem affects.
func ObjectNames(p *audit.Problem) string {
	return output.Some(output.MapSlice(p.Objects, func(o audit.Object) string { return o.Kind + " " + o.Name }), audit.Shown)
}

// groupFindings groups the findings of a workload that have the same verdict, in order of first appearance.
func groupFindings(all []audit.Finding) [][]audit.Finding {
	at := map[string]int{}
	var groups [][]audit.Finding
	for _, f := range all {
		key := fmt.Sprint(f.Workload, f.Verdict, f.Reason)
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
func (s *MisplacedReport) Text(width int) string { return s.Listing().Text(width) }

// Listing implements output.List.
func (s *MisplacedReport) Listing() output.Listing {
	listing := output.Listing{Header: []string{"NAMESPACE", "OWNER", "PLACED", "NODE"}, Notes: s.Notes}
	if len(s.Notes) == 0 {
		listing.Empty = "Every Pod and Machine could still be scheduled on its current node."
	}
	for _, p := range s.Placed {
		listing.Rows = append(listing.Rows, output.Row{
			Cells: []string{p.Namespace, cmp.Or(p.Owner, "-"), p.Kind + " " + p.Name, p.Node}, Note: strings.Join(p.Why, "; "), Names: output.Names("", p.Kind, p.Name),
		})
	}
	return listing
}
