package adopt

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file finds the workloads and releases that need attention, and prints each of their causes once.

// entry holds the findings to print about one workload or release.
type entry struct {
	object inventory.Object
	points []scan.Conclusion    // the findings; never empty, and the first one heads the entry
	record *scan.WorkloadRecord // nil unless the points come from an audit of the workload
}

// entriesOf returns the entries of an audit. Its notes are left to the end of the report.
func entriesOf(report *scan.Report) (entries []entry) {
	shown := map[string]bool{} // the causes that the entries of workloads print
	for _, record := range report.Workloads {
		points := pointsOf(record)
		if len(points) > 0 {
			entries = append(entries, entry{record.Object, points, record})
		}
		for _, point := range points {
			shown[point.Problem] = true
		}
	}

	// The other problems are about releases, and about owners that the scan could not read.
	for i := range report.Releases {
		for _, p := range report.Releases[i].Problems {
			if shown[p.Problem] {
				continue
			}
			object := cmp.Or(p.Workload, p.Objects[0]) // a problem about a release has no Workload
			entries = append(entries, entry{object: object, points: []scan.Conclusion{p.Conclusion()}})
		}
	}
	return entries
}

// pointsOf returns the findings about a workload that need attention during an adoption.
func pointsOf(record *scan.WorkloadRecord) []scan.Conclusion {
	isStuck := conclusion.Fails(record.Conclusion)
	return slices.DeleteFunc(conclusion.Points(record), func(c scan.Conclusion) bool {
		isQuiet := c.Result == diagnose.ResultRuns || c.Severity == diagnose.Note
		// A Pod outside its class normally needs only a restart. Do not suggest one while it would fail.
		cannotMoveYet := isStuck && c.Result == diagnose.ResultOutside
		return isQuiet || cannotMoveYet
	})
}

// countProblems counts the failing workloads by result, such as "2 workloads would be denied". It returns "" if
// there are none.
func countProblems(entries []entry) string {
	var problems []scan.Conclusion
	for _, e := range entries {
		isWorkload := e.object.Kind != "HelmRelease"
		if isWorkload && conclusion.Fails(e.points[0]) {
			problems = append(problems, e.points[0])
		}
	}
	return conclusion.Summary(problems)
}

// countCapacityWarnings is like countProblems for the workloads that only may lack room.
func countCapacityWarnings(entries []entry) string {
	var warnings []scan.Conclusion
	for _, e := range entries {
		if at := slices.IndexFunc(e.points, conclusion.MayLackRoom); at >= 0 {
			warnings = append(warnings, e.points[at])
		}
	}
	return conclusion.Count(warnings)
}

// entriesText formats the causes of the entries of one namespace, which it does not name again.
func entriesText(entries []entry, width int) string {
	return causesText(output.MapSlice(entries, func(e entry) entry {
		e.object.Namespace = ""
		return e
	}), width)
}

// causesText formats the causes of the entries, the main one first and each after an empty line.
func causesText(entries []entry, width int) string {
	byName := slices.SortedStableFunc(slices.Values(entries), func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.object.Namespace, b.object.Namespace), cmp.Compare(a.object.Kind, b.object.Kind), cmp.Compare(a.object.Name, b.object.Name))
	})

	var points []conclusion.Point
	for _, e := range byName {
		for _, c := range e.points {
			point := conclusion.Point{Object: e.object, Conclusion: c}
			if e.record != nil {
				point.Total = e.record.Observed.Pods
			}
			points = append(points, point)
		}
	}

	var text strings.Builder
	for _, each := range conclusion.Entries(conclusion.GroupByCause(points), width) {
		text.WriteString("\n" + each)
	}
	return text.String()
}

// underivedText lists the releases that have yet to receive their class.
func underivedText(reports []*Report, width int) string {
	var points []conclusion.Point
	for _, report := range reports {
		for i := range report.Audit.Releases {
			if release := &report.Audit.Releases[i]; release.Underived != "" {
				namespace, name, _ := strings.Cut(release.Release, "/")
				points = append(points, conclusion.Underived(namespace, name, release.Class, release.Underived))
			}
		}
	}

	if len(points) == 0 {
		return ""
	}
	return "\n" + conclusion.Statements(conclusion.GroupByCause(points), width)
}
