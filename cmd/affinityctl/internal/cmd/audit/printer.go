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

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file prints an audit: as entries (Text), as a table (Listing), or as PolicyReports. The report has two
// views of the same scan:
//
//   - Workloads has a record for each workload, with its conclusion and the findings about the workload.
//   - Releases groups the details by HelmRelease. There, an audit.Finding is about the verdict on one Pod, and an
//     audit.Problem is a fault that no verdict shows.
//
// A release is "underived" if it names a class but has not received it. The output calls such releases, and the
// problems that no workload's entry covers, "other findings".

// Text formats the report for a terminal: the answer, an entry for each workload and release, and the counts.
func (r Report) Text(width int) string {
	sections := []string{output.Wrap(r.headline(), width, 2)}
	for _, entries := range []string{r.workloadEntries(width), r.otherEntries(width)} {
		if entries != "" {
			sections = append(sections, entries)
		}
	}

	end := output.Notes(r.otherNotes(), width) + r.counts(width) + output.Wrap(r.scope(), width, 2)
	return strings.Join(append(sections, end), "\n")
}

// headline counts the conclusions about workloads, and then the findings about releases and other objects.
func (r Report) headline() string {
	workloads := conclusion.Of(r.Workloads)
	others := len(r.otherProblems()) + r.Summary.Underived

	text := conclusion.Headline(workloads)
	allWouldRun := conclusion.Count(workloads) == ""
	switch {
	case others > 0 && allWouldRun:
		text = "Every workload would run, but see " + output.Plural(others, "other finding")
	case others > 0:
		text += "; see also " + output.Plural(others, "other finding")
	}
	if r.Summary.Unread() {
		text += "; some input could not be read"
	}
	return fmt.Sprintf("%s; evaluated in %s mode.", text, r.mode)
}

// workloadEntries has an entry for each workload that needs attention, the worst first.
func (r Report) workloadEntries(width int) string {
	podFindings := map[audit.Object][]audit.Finding{} // by workload
	for i := range r.Releases {
		for _, f := range r.Releases[i].Findings {
			podFindings[f.Workload] = append(podFindings[f.Workload], f)
		}
	}

	worstFirst := slices.SortedStableFunc(slices.Values(r.Workloads), func(a, b *audit.WorkloadRecord) int {
		return cmp.Or(a.Conclusion.Compare(b.Conclusion), cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})

	var b strings.Builder
	for _, record := range worstFirst {
		// A workload that is fine in itself gets an entry only if one of its Pods has a finding. For example, an
		// exemption may allow that Pod outside its class.
		listed := podFindings[record.Object]
		isFine := !conclusion.NeedsEntry(record)
		if isFine && len(listed) == 0 {
			continue
		}

		b.WriteString(conclusion.Entry(conclusion.Title(record), record.Observed.Pods, conclusion.Points(record), width))
		if isFine { // the conclusion does not explain the entry, so the first Pod's finding does
			b.WriteString(output.Wrap("  "+adviceOn(&listed[0]).Problem, width, 4))
		}

		// A Pod without an owner is its own workload. Listing it again helps only if that adds its node.
		isOnlyItself := record.Object.Kind == "Pod" && len(listed) == 1 && !listed[0].Outside
		if len(listed) > 0 && !isOnlyItself {
			b.WriteString(output.Wrap("  Pods: "+podNames(listed), width, 4))
		}
		if release := record.Release; release != nil {
			b.WriteString(output.Wrap("  release: "+release.Namespace+"/"+release.Name, width, 4))
		}
	}
	return b.String()
}

// otherProblems returns the problems that are not among the findings of a workload.
func (r Report) otherProblems() (others []audit.Problem) {
	hasFindings := map[audit.Object]bool{}
	for _, record := range r.Workloads {
		hasFindings[record.Object] = len(record.Findings) > 0
	}

	for i := range r.Releases {
		for _, p := range r.Releases[i].Problems {
			if !hasFindings[p.Workload] {
				others = append(others, p)
			}
		}
	}
	return others
}

// otherEntries lists the findings about releases and other objects.
func (r Report) otherEntries(width int) string {
	var b strings.Builder
	for _, p := range r.otherProblems() {
		subject := cmp.Or(p.Workload, p.Objects[0]) // a problem of a release has no Workload
		b.WriteString(output.Wrap(fmt.Sprintf("%s: %s: %s", conclusion.Name(subject), p.Reason, p.Problem), width, 2))
		if affected := AffectedObjects(&p, subject); affected != "" {
			b.WriteString(output.Wrap("  affects: "+affected, width, 4))
		}
		b.WriteString(output.Fix(p.Fixes, "  ", width))
	}

	for i := range r.Releases {
		if release := &r.Releases[i]; release.Underived != "" {
			b.WriteString(output.Wrap(fmt.Sprintf("HelmRelease %s: class %s not received: %s", release.Release, release.Class, release.Underived), width, 2))
		}
	}
	return b.String()
}

// otherNotes returns the notes that the entries do not repeat.
func (r Report) otherNotes() []string {
	notes := slices.Clip(r.OtherNotes)
	if note := conclusion.UnverifiedNote(r.Workloads); note != "" {
		notes = append(notes, note)
	}
	return notes
}

// counts formats the summary.
func (r Report) counts(width int) string {
	var b strings.Builder
	s := r.Summary
	b.WriteString(output.Wrap(fmt.Sprintf("Pods: %d (%d allowed, %d denied, %d warned, %d without a class, %d unknown), %d on a node outside their class",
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
		Title:  r.headline(), Empty: r.headline(), Summary: r.scope(), Notes: r.Notes,
	}

	named := map[audit.Object]bool{} // -o name prints each object once
	for i := range r.Releases {
		release := &r.Releases[i]
		add := func(namespace, kind, name string, verdict review.Kind, reason review.Reason, node string, advice audit.Advice) {
			row := output.Row{
				Cells: []string{
					namespace, strings.ToLower(kind) + "/" + name, cmp.Or(string(verdict), "-"), string(reason),
					cmp.Or(release.Class, "-"), cmp.Or(release.Release, "-"), cmp.Or(node, "-"),
				},
				Note:  advice.Problem,
				Fixes: advice.Fixes,
			}
			object := audit.Object{Kind: kind, Namespace: namespace, Name: name}
			if !named[object] {
				named[object] = true
				row.Names = output.Names("", kind, name)
			}
			listing.Rows = append(listing.Rows, row)
		}

		// Only a Pod has a node, and only a Pod or a workload has a verdict.
		const noNode, noVerdict = "", ""
		for _, f := range release.Findings {
			add(release.Namespace, "Pod", f.Pod, f.Verdict, f.Reason, f.Node, adviceOn(&f))
		}
		for _, w := range release.Workloads {
			add(release.Namespace, w.Kind, w.Name, w.Verdict, w.Reason, noNode, audit.Advice{Problem: w.Lacks() + ": " + w.Problem, Fixes: w.Fixes})
		}
		if release.Underived != "" {
			add(release.Namespace, "HelmRelease", path.Base(release.Release), noVerdict, review.ClassUnderived, noNode, audit.Advice{Problem: release.Underived})
		}
		for _, p := range release.Problems {
			for _, object := range p.Objects {
				add(object.Namespace, object.Kind, object.Name, noVerdict, p.Reason, noNode, p.Advice)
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

// adviceOn returns the text and the fixes to print for a finding about a Pod.
func adviceOn(f *audit.Finding) audit.Advice {
	if f.Problem == "" {
		return audit.Advice{Problem: f.Sentence()}
	}
	if f.Verdict == review.Unknown {
		return audit.Advice{Problem: "verdict unknown: " + f.Problem, Fixes: f.Fixes}
	}
	return f.Advice
}

// AffectedObjects lists the first objects that a problem affects, apart from its subject.
func AffectedObjects(p *audit.Problem, subject audit.Object) string {
	others := slices.DeleteFunc(slices.Clone(p.Objects), func(o audit.Object) bool { return o == subject })
	return output.Some(output.MapSlice(others, func(o audit.Object) string { return o.Kind + " " + o.Name }), audit.Shown)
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
