package lineage

import (
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the report as a tree of owners, followed by the outcome.
func (r *Report) Text(width int) string {
	var b strings.Builder
	r.Tree(&b, "", width)
	b.WriteString(output.Wrap(r.headline(), width, 2))
	return b.String()
}

func (r *Report) headline() string {
	if r.EndsWithoutRelease() {
		return "Top-level object: " + r.Top()
	}

	var ends []string
	for i, release := range r.Releases {
		end := "HelmRelease " + release
		class := r.Classes[i] // Classes is parallel to Releases
		if class != "" {
			end += fmt.Sprintf(" (AffinityClass %s)", class)
		} else {
			end += " (no AffinityClass)"
		}
		ends = append(ends, end)
	}

	text := r.Outcome
	if len(ends) > 0 {
		text += ": " + strings.Join(ends, ", ")
	}
	if r.Why != "" {
		text += ": " + r.Why
	}
	return text
}
