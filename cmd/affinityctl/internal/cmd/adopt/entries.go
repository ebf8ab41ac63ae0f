package adopt

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file prints one entry for each workload or release that needs attention.

// entry holds the findings to print about one workload or release.
type entry struct {
	object audit.Object
	pods   int
	points []audit.Conclusion // the findings; never empty, and the first one heads the entry
}

// entriesOf returns the entries of an audit. Its notes are left to the end of the report.
func entriesOf(report *audit.Report) (entries []entry) {
	shown := map[string]bool{} // the causes that the entries of workloads print
	for _, record := range report.Workloads {
		points := pointsOf(record)
		if len(points) > 0 {
			entries = append(entries, entry{record.Object, record.Observed.Pods, points})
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
			entries = append(entries, entry{object: object, points: []audit.Conclusion{p.Conclusion()}})
		}
	}
	return entries
}

// pointsOf returns the findings about a workload that need attention during an adoption.
func pointsOf(record *audit.WorkloadRecord) []audit.Conclusion {
	isStuck := conclusion.Fails(record.Conclusion)
	return slices.DeleteFunc(conclusion.Points(record), func(c audit.Conclusion) bool {
		isQuiet := c.Result == audit.ResultRuns || c.Severity == audit.SeverityNote
		// A Pod outside its class normally needs only a restart. Do not suggest one while it would fail.
		cannotMoveYet := isStuck && c.Result == audit.ResultOutside
		return isQuiet || cannotMoveYet
	})
}

// countProblems counts the failing workloads by result, such as "2 workloads would be denied". It returns "" if
// there are none.
func countProblems(entries []entry) string {
	var problems []audit.Conclusion
	for _, e := range entries {
		isWorkload := e.object.Kind != "HelmRelease"
		if isWorkload && conclusion.Fails(e.points[0]) {
			problems = append(problems, e.points[0])
		}
	}
	return conclusion.Count(problems)
}

// countCapacityWarnings is like countProblems for the workloads that only may lack room.
func countCapacityWarnings(entries []entry) string {
	var warnings []audit.Conclusion
	for _, e := range entries {
		if at := slices.IndexFunc(e.points, conclusion.MayLackRoom); at >= 0 {
			warnings = append(warnings, e.points[at])
		}
	}
	return conclusion.Count(warnings)
}

// entriesText formats the entries, the worst first and each after an empty line.
func entriesText(entries []entry, width int) string {
	worstFirst := func(a, b entry) int {
		return cmp.Or(a.points[0].Compare(b.points[0]), cmp.Compare(a.object.Kind, b.object.Kind), cmp.Compare(a.object.Name, b.object.Name))
	}

	var text strings.Builder
	for _, e := range slices.SortedStableFunc(slices.Values(entries), worstFirst) {
		text.WriteString("\n" + conclusion.Entry(e.object.Kind+" "+e.object.Name, e.pods, e.points, width))
	}
	return text.String()
}

// underivedText formats an entry for each release that has yet to receive its class.
func underivedText(report *audit.Report, width int) string {
	var text strings.Builder
	for i := range report.Releases {
		release := &report.Releases[i]
		if whyNotReceived := release.Underived; whyNotReceived != "" {
			heading := "HelmRelease " + path.Base(release.Release) + ": it has not received class " + release.Class
			text.WriteString("\n" + output.Wrap(heading, width, 4) + output.Wrap("  "+whyNotReceived, width, 4))
		}
	}
	return text.String()
}
