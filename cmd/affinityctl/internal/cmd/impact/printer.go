package impact

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Text formats the report for a terminal, grouping objects by release and change.
func (r Report) Text(width int) string {
	var b strings.Builder
	release, lastChange := "", ""
	var names []string
	flushNames := func() {
		if len(names) > 0 {
			b.WriteString(output.Wrap("    "+output.Some(names, audit.Shown), width, 4))
		}
		names = nil
	}
	for i := range r.Changes {
		c := &r.Changes[i]
		if head := cmp.Or(c.Release, "no release, namespace "+c.Object.Namespace); head != release || i == 0 {
			flushNames()
			release, lastChange = head, ""
			b.WriteString(output.Wrap(strings.Replace("HelmRelease "+head, "HelmRelease no", "No", 1), width, 2))
		}
		if text := c.Sentence(); text != lastChange {
			flushNames()
			lastChange = text
			b.WriteString(output.Wrap("  "+text, width, 4))
		}
		names = append(names, strings.TrimSuffix(c.Object.Kind+" "+c.Object.Name+" "+c.Path, " "))
	}
	flushNames()
	b.WriteString(output.Notes(slices.Concat(r.Notes, r.Caveats), width))
	for _, why := range r.Rejected {
		b.WriteString(output.Wrap("The API server would reject this change: "+why, width, 2))
	}
	s := r.Summary
	text := fmt.Sprintf("Evaluated %d Pods, templates and releases: %d get worse, %d change in other ways, %d could not be determined", s.Judged, s.Worse, s.Other, s.Unknown)
	if r.Namespace != "" {
		text += ". Only namespace " + r.Namespace + " was read"
	}
	b.WriteString(output.Wrap(text, width, 2))
	return b.String()
}
