package audit

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file prints an audit: as entries (Text), as a table (Listing), or as PolicyReports. The report has two
// views of the same scan:
//
//   - Workloads has a record for each workload, with its conclusion and the findings about the workload.
//   - Releases groups the details by HelmRelease. There, an scan.Finding is about the verdict on one Pod, and an
//     scan.Problem is a fault that no verdict shows.
//
// A release is "underived" if it names a class but has not received it. The output calls such releases, and the
// problems that no workload's entry covers, "other findings".

// Text formats the report for a terminal: the answer, an entry for each cause, and the count of Pods.
func (r Report) Text(width int) string {
	sections := []string{output.WrapLines(r.headline(), width)}
	for _, entries := range []string{r.workloadEntries(width), r.otherEntries(width)} {
		if entries != "" {
			sections = append(sections, entries)
		}
	}

	count := conclusion.CountPods(r.Summary.Pods, r.Summary.Verdicts)
	if r.Summary.Outside > 0 {
		count += fmt.Sprintf("; %d on a node outside their class", r.Summary.Outside)
	}
	end := output.Notes(r.otherNotes(), width) + output.Wrap(count, width, 2) + output.WrapLines(r.scope(), width)
	return strings.Join(append(sections, end), "\n")
}

// headline counts the conclusions about workloads, and then the findings about releases and other objects.
func (r Report) headline() string {
	workloads := conclusion.Of(r.Workloads)
	others := len(r.otherProblems()) + r.Summary.Underived
	listed := slices.DeleteFunc(slices.Clone(r.Workloads), func(w *scan.WorkloadRecord) bool { return !conclusion.NeedsEntry(w) })

	text := conclusion.HeadlineWith(workloads, conclusion.Of(listed), others)
	allWouldRun := conclusion.Count(workloads) == ""
	if others > 0 && allWouldRun {
		text = "Every workload would run, but see " + output.Plural(others, "other finding")
	}

	switch {
	case r.Summary.Unread() && allWouldRun && others == 0:
		text = conclusion.UnreadHeadline
	case r.Summary.Unread():
		text += "; some input could not be read"
	case r.failed && !conclusion.Fails(workloads...): // --fail-on selects something that blocks no Pod
		text = "The audit fails: " + strings.ToLower(text[:1]) + text[1:]
	}
	return conclusion.Answer(text, fmt.Sprintf("evaluated as if in %s mode", r.mode))
}

// workloadEntries has an entry for each cause that needs attention, the main one first.
func (r Report) workloadEntries(width int) string {
	podFindings := map[inventory.Object][]scan.Finding{} // by workload
	for i := range r.Releases {
		for _, f := range r.Releases[i].Findings {
			podFindings[f.Workload] = append(podFindings[f.Workload], f)
		}
	}

	byName := slices.SortedStableFunc(slices.Values(r.Workloads), func(a, b *scan.WorkloadRecord) int {
		return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	var points []conclusion.Point
	for _, record := range byName {
		points = append(points, pointsOf(record, podFindings[record.Object])...)
	}
	return strings.Join(conclusion.Entries(conclusion.GroupByCause(points), width), "")
}

// pointsOf returns what the report says about a workload. listed has the findings about its Pods.
func pointsOf(record *scan.WorkloadRecord, listed []scan.Finding) []conclusion.Point {
	// A workload that is fine in itself gets an entry only if one of its Pods has a finding. For example, an
	// exemption may allow that Pod outside its class.
	isFine := !conclusion.NeedsEntry(record)
	if isFine && len(listed) == 0 {
		return nil
	}

	// A Pod without an owner is its own workload. Listing it again helps only if that adds its node.
	var details []string
	isOnlyItself := record.Object.Kind == "Pod" && len(listed) == 1 && !listed[0].Outside
	if len(listed) > 0 && !isOnlyItself {
		details = append(details, podNames(listed))
	}
	if release := record.Release; release != nil {
		details = append(details, "release: "+release.Namespace+"/"+release.Name)
	}

	return output.MapSlice(conclusion.Points(record), func(c scan.Conclusion) conclusion.Point {
		if isFine { // the conclusion does not explain the entry, so the first Pod's finding does
			c.Advice = advise.Advice{Problem: fix.Clauses(c.Problem, adviceOn(&listed[0]).Problem), Fixes: c.Fixes}
		}
		point := conclusion.PointOf(record, c)
		point.Details = details
		return point
	})
}

// otherProblems returns the problems that are not among the findings of a workload.
func (r Report) otherProblems() (others []scan.Problem) {
	hasFindings := map[inventory.Object]bool{}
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
	var points []conclusion.Point
	for _, p := range r.otherProblems() {
		point := conclusion.Point{Object: cmp.Or(p.Workload, p.Objects[0]), Conclusion: p.Conclusion()} // a problem of a release has no Workload
		point.Advice = p.About(fmt.Sprintf("%s: %s: ", conclusion.Name(point.Object), p.Reason))
		if affected := conclusion.AffectedObjects(&p, point.Object); affected != "" {
			point.Details = []string{affected}
		}
		points = append(points, point)
	}

	for i := range r.Releases {
		if release := &r.Releases[i]; release.Underived != "" {
			namespace, name, _ := strings.Cut(release.Release, "/")
			points = append(points, conclusion.Underived(namespace, name, release.Class, release.Underived))
		}
	}
	return conclusion.Statements(conclusion.GroupByCause(points), width)
}

// otherNotes returns the notes that the entries do not repeat.
func (r Report) otherNotes() []string {
	notes := slices.Clip(r.OtherNotes)
	if note := conclusion.UnverifiedNote(r.Workloads); note != "" {
		notes = append(notes, note)
	}
	return notes
}

// Listing implements output.List. It has a row for each object with a finding or problem.
func (r Report) Listing() output.Listing {
	listing := output.Listing{
		Header: []string{"NAMESPACE", "OBJECT", "VERDICT", "REASON", "CLASS", "RELEASE", "NODE"},
		Title:  r.headline(), Empty: r.headline(), Summary: r.scope(), Notes: r.Notes,
	}

	named := map[inventory.Object]bool{} // -o name prints each object once
	for i := range r.Releases {
		release := &r.Releases[i]
		add := func(namespace, kind, name string, verdict review.Kind, reason review.Reason, node string, advice advise.Advice) {
			row := output.Row{
				Cells: []string{
					namespace, strings.ToLower(kind) + "/" + name, cmp.Or(string(verdict), "-"), string(reason),
					cmp.Or(release.Class, "-"), cmp.Or(release.Release, "-"), cmp.Or(node, "-"),
				},
				Note:  advice.Problem,
				Fixes: advice.Fixes,
			}
			object := inventory.Object{Kind: kind, Namespace: namespace, Name: name}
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
			add(release.Namespace, w.Kind, w.Name, w.Verdict, w.Reason, noNode, advise.Advice{Problem: w.Lacks() + ": " + w.Problem, Fixes: w.Fixes})
		}
		if release.Underived != "" {
			add(release.Namespace, "HelmRelease", path.Base(release.Release), noVerdict, review.ClassUnderived, noNode, advise.Advice{Problem: release.Underived})
		}
		for _, p := range release.Problems {
			for _, object := range p.Objects {
				add(object.Namespace, object.Kind, object.Name, noVerdict, p.Reason, noNode, p.Advice)
			}
		}
	}
	return listing
}

// scope says if only one namespace was read, so that an empty report is not mistaken for a clean cluster.
func (r Report) scope() string {
	if r.Namespace == "" {
		return ""
	}
	return fmt.Sprintf("Only namespace %s was read; use -A for all namespaces", r.Namespace)
}

// adviceOn returns the text and the fixes to print for a finding about a Pod.
func adviceOn(f *scan.Finding) advise.Advice {
	if f.Problem == "" {
		return advise.Advice{Problem: f.Sentence()}
	}
	if f.Verdict == review.Unknown {
		return advise.Advice{Problem: "verdict unknown: " + f.Problem, Fixes: f.Fixes}
	}
	return f.Advice
}

// podNames lists the Pods of a group. It adds the node of each Pod that is outside its class.
func podNames(group []scan.Finding) string {
	var all []string
	for _, f := range group {
		name := f.Pod
		if f.Outside {
			name += " on " + f.Node
		}
		all = append(all, name)
	}
	return output.ListLine("Pods: ", all, advise.MaxNames)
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
	listing.Title = fmt.Sprintf("%d of the Pods and Machines could not be scheduled on their current node again.", len(s.Placed))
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
