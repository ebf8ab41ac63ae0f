package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file writes the Unknown results as text, grouped by cause. The field Result.omission describes the input that
// the check lacked. That field is empty for an Unknown result that comes from the server's rules.

// maxExamples limits the lines that describe the members of one group.
const maxExamples = 3

// unknownGroup holds the Unknown results that have the same cause and fix.
type unknownGroup struct {
	heading, fix string
	results      []*Result
}

// groupUnknown returns the groups, largest first, and the other results. A result with the reason NotChecked, which
// means that the check lacked input, is always grouped. Any other Unknown result comes from the server's rules and has
// its own fix, so it is grouped only if more than maxExamples results share its reason.
func groupUnknown(results []Result) (groups []*unknownGroup, others []Result) {
	counts := map[review.Reason]int{}
	for i := range results {
		if results[i].Verdict == review.Unknown {
			counts[results[i].Reason]++
		}
	}

	for i := range results {
		r := &results[i]
		isOneOfFew := r.Reason != NotChecked && counts[r.Reason] <= maxExamples
		if r.Verdict != review.Unknown || isOneOfFew {
			others = append(others, *r)
			continue
		}

		heading := cmp.Or(causeHeadings[r.Cause], "the verdict could not be determined ("+string(r.Reason)+")")
		at := slices.IndexFunc(groups, func(g *unknownGroup) bool { return g.heading == heading && g.fix == r.omission.Fix })
		if at < 0 {
			at = len(groups)
			groups = append(groups, &unknownGroup{heading: heading, fix: r.omission.Fix})
		}
		groups[at].results = append(groups[at].results, r)
	}

	slices.SortStableFunc(groups, func(a, b *unknownGroup) int { return len(b.results) - len(a.results) })
	return groups, others
}

// text formats the heading of the group, a few examples, the fix, and the commands that carry out the fix.
func (g *unknownGroup) text(width int) string {
	var details, commands []string
	titles := map[string][]string{} // the titles of the objects that have each detail
	for _, r := range g.results {
		detail := cmp.Or(r.omission.Detail, r.Problem)
		// NotChecked results share the fix of their group, which is printed once below. Any other result has its own.
		if r.Reason != NotChecked && len(r.Fixes) > 0 {
			detail += "; " + r.Fixes[0].Line()
		}
		details = appendNew(details, detail)
		commands = appendNew(commands, r.omission.Commands...)
		titles[detail] = append(titles[detail], objectTitle(r))
	}

	var b strings.Builder
	b.WriteString(output.Wrap(fmt.Sprintf("Unknown (%d): %s", len(g.results), g.heading), width, 2))
	rest := len(g.results)
	for _, detail := range details[:min(len(details), maxExamples)] {
		b.WriteString(output.Wrap("  "+output.Some(titles[detail], 1)+": "+output.Line(detail), width, 4))
		rest -= len(titles[detail])
	}
	if rest > 0 {
		fmt.Fprintf(&b, "  and %d more, which -o json lists\n", rest)
	}

	if g.fix != "" {
		b.WriteString(output.Wrap("  fix: "+g.fix, width, len("  fix: ")))
	}
	for _, command := range commands {
		b.WriteString(output.Wrap("    "+command, 0, 0)) // a command to copy is not wrapped
	}
	return b.String()
}
