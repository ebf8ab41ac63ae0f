package replay

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Text reports whether any outcome differs. It has one entry for each change of verdict and class, with the message of
// the first Pod.
func (r *Report) Text(width int) string {
	var b strings.Builder
	reviews := output.Plural(r.Reviews, "recorded review")
	if len(r.Changed) == 0 {
		fmt.Fprintf(&b, "Nothing changes in %s.\n", reviews)
	} else {
		fmt.Fprintf(&b, "The outcome is not the same in %d of %s.\n", len(r.Changed), reviews)
	}

	change := func(c ChangedReview) string { return formatVerdict(&c.Then) + ", now " + formatVerdict(&c.Now) }
	for _, same := range output.GroupBy(r.Changed, func(c ChangedReview) string { return change(c) + " " + c.Now.Class }) {
		pods := sets.New(output.MapSlice(same, func(c ChangedReview) string { return c.Namespace + "/" + c.Pod })...)
		now := same[0].Now
		b.WriteString("\n" + output.Wrap(output.Plural(len(same), "review")+": "+change(same[0]), width, 4))
		b.WriteString(output.Wrap(output.ListLine("  Pod ", sets.List(pods), output.MaxListed), width, 4))
		b.WriteString(output.Wrap("  "+cmp.Or(now.Message, strings.Join(now.Warnings, "; "), "no violations"), width, 4))
	}
	if r.Lost > 0 {
		b.WriteString(output.Notes([]string{fmt.Sprintf("%d other reviews were not recorded because too many arrived at once", r.Lost)}, width))
	}
	return b.String()
}

func formatVerdict(a *review.Answer) string {
	text := conclusion.Verdict(a.Verdict)
	if a.Code != 0 {
		text += fmt.Sprintf(" %d", a.Code)
	}
	return text + " " + string(a.Reason)
}
